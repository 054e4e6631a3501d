package main

import (
	"bytes"
	"fmt"
	"time"

	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/holiman/uint256"
)

// A loop that runs until its gas is gone. Its body finds three large words on the stack, and leaves three.
type loop struct {
	name string
	body []vm.OpCode
}

var timed = []loop{
	{"stack and jumps", []vm.OpCode{vm.DUP2, vm.SWAP1, vm.POP, vm.SWAP2}},
	{"add, multiply, shift", []vm.OpCode{vm.DUP2, vm.MUL, vm.DUP3, vm.ADD, vm.PUSH1, 3, vm.SHR}},
	{"divide", []vm.OpCode{vm.DUP1, vm.PUSH1, 100, vm.SHR, vm.DUP3, vm.DIV, vm.POP}},
	{"mulmod", []vm.OpCode{vm.DUP3, vm.DUP3, vm.DUP3, vm.MULMOD, vm.POP}},
	{"memory", []vm.OpCode{vm.DUP1, vm.PUSH1, 64, vm.MSTORE, vm.PUSH1, 70, vm.MLOAD, vm.POP}},
	{"keccak", []vm.OpCode{vm.PUSH1, 64, vm.PUSH0, vm.KECCAK256, vm.PUSH0, vm.MSTORE}},
	{"storage", []vm.OpCode{vm.PUSH0, vm.SLOAD, vm.PUSH1, 1, vm.ADD, vm.PUSH0, vm.SSTORE}},
	{"calls", []vm.OpCode{vm.PUSH0, vm.PUSH0, vm.PUSH0, vm.PUSH0, vm.PUSH2, 0xf0, 0, vm.PUSH1, 20, vm.STATICCALL, vm.POP}},
}

func (l loop) code() []byte {
	w := &writer{}
	for _, fill := range []byte{0xf1, 0xa3, 0x57} {
		w.pushBytes(bytes.Repeat([]byte{fill}, 32))
	}
	start := len(w.code)
	w.op(vm.JUMPDEST)
	w.op(l.body...)
	w.label(start)
	w.op(vm.JUMP)
	return w.code
}

// In turns, and the best of five. Quorate's time includes the request and the pauses between its steps.
func (r *replay) race() {
	fmt.Printf("%-22s %10s %12s   ms for 30 million gas\n", "", "Quorate", "go-ethereum")
	for number, each := range timed {
		to, ours, theirs := numbered(0xf000+number), time.Hour, time.Hour
		for range 5 {
			began := time.Now()
			failure := r.node.one("eth_call", map[string]any{"to": to}, "latest").Error
			ours = min(ours, time.Since(began))
			mark := r.state.Snapshot()
			r.state.AddAddressToAccessList(to)
			began = time.Now()
			_, _, err := r.machine(r.headers[0], r.state).Call(numbered(0), to, nil, vm.NewGasBudget(30_000_000-21_000, 0), new(uint256.Int))
			theirs = min(theirs, time.Since(began))
			r.state.RevertToSnapshot(mark)
			same("the failure of "+each.name, failure != nil, err != nil)
		}
		fmt.Printf("%-22s %10.1f %12.1f\n", each.name, ours.Seconds()*1000, theirs.Seconds()*1000)
	}
}
