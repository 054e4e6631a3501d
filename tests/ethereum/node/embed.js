// embed.js FOLDER: prints compiled.h, with the code of the ledger's own contracts in that folder.
import { readFileSync } from 'node:fs';
import solc from 'solc';

const source = (name) => [name, { content: readFileSync(`${process.argv[2]}/${name}.sol`, 'utf8') }];
const output = JSON.parse(solc.compile(JSON.stringify({
  language: 'Solidity',
  sources: Object.fromEntries(['Stakes', 'Lock'].map(source)),
  settings: {
    evmVersion: 'cancun',
    optimizer: { enabled: true },
    metadata: { appendCBOR: false },
    outputSelection: { '*': { '*': ['evm.bytecode.object', 'evm.deployedBytecode.object'] } },
  },
})));
if (output.errors?.length) throw new Error(output.errors.map((each) => each.formattedMessage).join('\n'));

function constant(name, code) {
  const lines = code.object.match(/.{1,50}/g).map((line) => `    "${line.replace(/../g, '\\x$&')}"`);
  return `inline constexpr std::string_view ${name}{\n${lines.join('\n')},\n    ${code.object.length / 2}};\n`;
}
const { Stakes: { Stakes }, Lock: { Lock } } = output.contracts;
console.log(`// Made by solc ${solc.version().split('+')[0]} from the files beside it: tests/ethereum/run contracts --write
#pragma once

#include <string_view>

namespace quorate::ledger::compiled {

${constant('stakes', Stakes.evm.deployedBytecode)}
${constant('lock', Lock.evm.deployedBytecode)}
${constant('lock_creation', Lock.evm.bytecode)}
}  // namespace quorate::ledger::compiled`);
