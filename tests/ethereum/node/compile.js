// compile.js FILE: prints each contract's interface and code, for the fork that solc chooses by itself.
import { readFileSync } from 'node:fs';
import solc from 'solc';

const output = JSON.parse(solc.compile(JSON.stringify({
  language: 'Solidity',
  sources: { file: { content: readFileSync(process.argv[2], 'utf8') } },
  settings: { outputSelection: { '*': { '*': ['abi', 'evm.bytecode.object'] } } },
})));
const errors = (output.errors ?? []).filter((each) => each.severity === 'error');
if (errors.length) throw new Error(errors.map((each) => each.formattedMessage).join('\n'));
console.log(JSON.stringify(output.contracts.file));
