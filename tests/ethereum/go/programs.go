package main

import (
	"math/big"
	"math/rand"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/core/vm"
)

// A program is a row of steps that each leave the stack empty. Every result is folded into the first word of
// memory, which the program stores, logs or returns. So a wrong result of any instruction shows.
type writer struct {
	*rand.Rand
	code      []byte
	addresses []common.Address
	nesting   int
}

func (w *writer) op(ops ...vm.OpCode) {
	for _, op := range ops {
		w.code = append(w.code, byte(op))
	}
}

func (w *writer) pushBytes(value []byte) {
	w.code = append(append(w.code, byte(vm.PUSH0)+byte(len(value))), value...)
}

func (w *writer) push(values ...int) {
	for _, value := range values {
		w.pushBytes(big.NewInt(int64(value)).Bytes())
	}
}

func (w *writer) oneOf(ops ...vm.OpCode)  { w.op(ops[w.Intn(len(ops))]) }
func (w *writer) among(values ...int) int { return values[w.Intn(len(values))] }
func (w *writer) address()                { w.pushBytes(w.addresses[w.Intn(len(w.addresses))].Bytes()) }

func (w *writer) bytes(size int) []byte {
	made := make([]byte, size)
	w.Read(made)
	return made
}

// Mostly at the edges: around powers of two, and their negatives.
func (w *writer) word() {
	switch w.Intn(4) {
	case 0:
		w.push(w.among(0, 1, 2, 3, 7, 8, 30, 31, 32, 63, 64, 65, 128, 255, 256, 257))
	case 1:
		w.pushBytes(w.bytes(1 + w.Intn(32)))
	default:
		value := new(big.Int).Lsh(big.NewInt(1), uint(w.among(0, 1, 7, 63, 64, 127, 128, 192, 255, 256, w.Intn(256))))
		value.Add(value, big.NewInt(int64(w.Intn(3)-1)))
		if w.Intn(3) == 0 {
			value.Neg(value)
		}
		w.pushBytes(value.Mod(value, new(big.Int).Lsh(big.NewInt(1), 256)).Bytes())
	}
}

// An offset or a size.
func (w *writer) places(count int) {
	for range count {
		if w.Intn(150) == 0 {
			w.word()
		} else {
			w.push(w.among(0, 1, 31, 32, 33, 64, 96, 128, 192, w.Intn(300), w.Intn(3000)))
		}
	}
}

// The same behind the first word, for what writes to memory.
func (w *writer) target() {
	w.places(1)
	w.push(32)
	w.op(vm.ADD)
}

func (w *writer) fold() {
	w.op(vm.PUSH0, vm.MLOAD)
	w.push(31)
	w.op(vm.MUL, vm.ADD, vm.PUSH0, vm.MSTORE)
}

func (w *writer) arithmetic() {
	w.word()
	switch w.Intn(10) {
	case 0:
		w.oneOf(vm.ISZERO, vm.NOT)
	case 1:
		w.word()
		w.word()
		w.oneOf(vm.ADDMOD, vm.MULMOD)
	default:
		w.word()
		w.oneOf(vm.ADD, vm.MUL, vm.SUB, vm.DIV, vm.SDIV, vm.MOD, vm.SMOD, vm.EXP, vm.SIGNEXTEND, vm.LT, vm.GT, vm.SLT,
			vm.SGT, vm.EQ, vm.AND, vm.OR, vm.XOR, vm.BYTE, vm.SHL, vm.SHR, vm.SAR)
	}
	w.fold()
}

func (w *writer) surroundings() {
	switch w.Intn(6) {
	case 0, 1:
		w.address()
		w.oneOf(vm.BALANCE, vm.EXTCODESIZE, vm.EXTCODEHASH)
	case 2:
		w.word()
		w.oneOf(vm.CALLDATALOAD, vm.BLOCKHASH, vm.BLOBHASH)
	default:
		w.oneOf(vm.ADDRESS, vm.ORIGIN, vm.CALLER, vm.CALLVALUE, vm.CALLDATASIZE, vm.CODESIZE, vm.GASPRICE,
			vm.RETURNDATASIZE, vm.COINBASE, vm.TIMESTAMP, vm.NUMBER, vm.PREVRANDAO, vm.GASLIMIT, vm.CHAINID,
			vm.SELFBALANCE, vm.BASEFEE, vm.BLOBBASEFEE, vm.PC, vm.MSIZE, vm.GAS)
	}
	w.fold()
}

func (w *writer) memory() {
	switch w.Intn(7) {
	case 0, 1:
		w.word()
		w.target()
		w.oneOf(vm.MSTORE, vm.MSTORE8)
	case 2:
		w.places(1)
		w.op(vm.MLOAD)
		w.fold()
	case 3:
		w.places(2)
		w.op(vm.KECCAK256)
		w.fold()
	case 4:
		w.places(2)
		w.target()
		w.oneOf(vm.CALLDATACOPY, vm.CODECOPY, vm.MCOPY)
	case 5:
		w.places(2)
		w.target()
		w.address()
		w.op(vm.EXTCODECOPY)
	default:
		w.op(vm.RETURNDATASIZE)
		w.push(w.among(0, 0, 0, 0, 0, 0, 0, 1))
		w.target()
		w.op(vm.RETURNDATACOPY)
	}
}

func (w *writer) storage() {
	if w.Intn(3) == 0 {
		w.push(w.Intn(slots))
		w.oneOf(vm.SLOAD, vm.TLOAD)
		w.fold()
		return
	}
	w.push(w.Intn(3), w.Intn(slots))
	w.oneOf(vm.SSTORE, vm.SSTORE, vm.TSTORE)
}

func (w *writer) call() {
	kind := []vm.OpCode{vm.CALL, vm.CALL, vm.CALLCODE, vm.DELEGATECALL, vm.STATICCALL}[w.Intn(5)]
	w.places(1)
	w.target()
	w.places(2)
	if kind == vm.CALL || kind == vm.CALLCODE {
		w.push(w.among(0, 0, 1, 5, 1<<40))
	}
	w.address()
	w.push(w.among(0, 2300, w.Intn(5000), w.Intn(100_000), w.Intn(100_000), 1<<50))
	w.op(kind)
	w.fold()
}

// Puts bytes into memory from 32 on.
func (w *writer) spell(text []byte) {
	for at := 0; at < len(text); at += 32 {
		w.pushBytes(common.RightPadBytes(text[at:min(at+32, len(text))], 32))
		w.push(32 + at)
		w.op(vm.MSTORE)
	}
}

func (w *writer) inner() *writer {
	return &writer{Rand: w.Rand, addresses: w.addresses, nesting: w.nesting + 1}
}

func (w *writer) initCode() []byte {
	made := w.inner()
	if w.Intn(3) == 0 {
		return made.program(3)
	}
	made.steps(2)
	deployed := w.inner().program(2)
	if w.Intn(20) == 0 {
		deployed = []byte{0xef}
	}
	made.spell(deployed)
	made.push(w.among(len(deployed), len(deployed), len(deployed), len(deployed), 24576, 24577), 32)
	made.op(vm.RETURN)
	return made.code
}

// The new contract is called at once: only then does SELFDESTRUCT remove it.
func (w *writer) create() {
	code := w.initCode()
	w.spell(code)
	salted := w.Intn(2) == 0
	if salted {
		w.push(w.Intn(2))
	}
	w.push(w.among(len(code), len(code), len(code), len(code), len(code), len(code), 49152, 49153), 32, w.among(0, 0, 1, 1<<40))
	if salted {
		w.op(vm.CREATE2)
	} else {
		w.op(vm.CREATE)
	}
	w.push(0, 0, 0, 0, w.Intn(2))
	w.op(vm.DUP6)
	w.push(60_000)
	w.op(vm.CALL, vm.DUP2, vm.EXTCODEHASH, vm.ADD, vm.ADD)
	w.fold()
}

func (w *writer) label(at int) { w.pushBytes([]byte{byte(at >> 8), byte(at)}) }

func (w *writer) flow() {
	switch w.Intn(12) {
	case 0: // into the data of a push, or anywhere
		w.label(len(w.code) + w.among(5, 6, 7))
		w.op(vm.JUMP, vm.PUSH1, vm.JUMPDEST, vm.JUMPDEST)
	case 1:
		w.code = append(w.code, w.bytes(1)...)
	case 2, 3, 4:
		w.push(1 + w.Intn(4))
		start := len(w.code)
		w.op(vm.JUMPDEST)
		w.storage()
		w.push(1)
		w.op(vm.SWAP1, vm.SUB, vm.DUP1)
		w.label(start)
		w.op(vm.JUMPI, vm.POP)
	default:
		for i := range 17 {
			w.push(i)
		}
		w.op(vm.SWAP1+vm.OpCode(w.Intn(16)), vm.DUP1+vm.OpCode(w.Intn(16)))
		for range 17 {
			w.op(vm.PUSH1, 19, vm.MUL, vm.ADD)
		}
		w.fold()
	}
}

func (w *writer) log() {
	topics := w.Intn(5)
	for range topics {
		w.word()
	}
	w.places(2)
	w.op(vm.LOG0 + vm.OpCode(topics))
}

func (w *writer) steps(count int) {
	kinds := []func(){w.arithmetic, w.arithmetic, w.arithmetic, w.arithmetic, w.arithmetic, w.surroundings,
		w.surroundings, w.memory, w.memory, w.storage, w.storage, w.call, w.call, w.flow, w.log}
	if w.nesting < 2 {
		kinds = append(kinds, w.create)
	}
	// Some programs write nothing, so that they come to their end within STATICCALL.
	if w.Intn(4) == 0 {
		kinds = kinds[:9]
	}
	for range count {
		kinds[w.Intn(len(kinds))]()
	}
}

func (w *writer) program(steps int) []byte {
	w.steps(steps)
	switch w.Intn(10) {
	case 0:
		w.push(64, 0)
		w.op(vm.REVERT)
	case 1:
		w.push(32, 0)
		w.op(vm.LOG0)
		if w.Intn(3) == 0 {
			w.op(vm.ADDRESS)
		} else {
			w.address()
		}
		w.op(vm.SELFDESTRUCT)
	case 2, 3:
		w.op(vm.PUSH0, vm.MLOAD)
		w.push(slots - 1)
		w.op(vm.SSTORE)
	default:
		w.push(w.among(32, 64, 400), 0)
		w.op(vm.RETURN)
	}
	return w.code
}
