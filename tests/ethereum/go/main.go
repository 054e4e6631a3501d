// Sends generated transactions to a node, runs its blocks again in go-ethereum, and compares all that both tell.
package main

import (
	"context"
	"crypto/ecdsa"
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"math/big"
	"math/rand"
	"os"
	"path/filepath"

	"github.com/ethereum/go-ethereum/common"
	"github.com/ethereum/go-ethereum/common/hexutil"
	"github.com/ethereum/go-ethereum/core"
	"github.com/ethereum/go-ethereum/core/state"
	"github.com/ethereum/go-ethereum/core/tracing"
	"github.com/ethereum/go-ethereum/core/types"
	"github.com/ethereum/go-ethereum/core/vm"
	"github.com/ethereum/go-ethereum/crypto"
	"github.com/ethereum/go-ethereum/params"
	"github.com/ethereum/go-ethereum/trie"
	"github.com/holiman/uint256"
)

const slots = 4 // that programs use

type replay struct {
	*writer
	node    client
	genesis core.Genesis
	keys    []*ecdsa.PrivateKey
	state   *state.StateDB
	headers []*types.Header
	touched map[common.Address]map[common.Hash]bool
	counts  map[string]int
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func same(what string, ours, theirs any) {
	if fmt.Sprint(ours) != fmt.Sprint(theirs) {
		log.Fatalf("%s differs:\n  Quorate      %v\n  go-ethereum  %v", what, ours, theirs)
	}
}

func numbered(number int) common.Address { return common.BigToAddress(big.NewInt(int64(number))) }

func newReplay(seed int64, contracts int) *replay {
	r := &replay{writer: &writer{Rand: rand.New(rand.NewSource(seed))}, counts: map[string]int{}}
	zero, start := new(big.Int), uint64(0)
	r.genesis = core.Genesis{GasLimit: 30_000_000, BaseFee: big.NewInt(7), Difficulty: zero, Coinbase: numbered(0xc01b),
		Alloc: types.GenesisAlloc{}, ExtraData: []byte("generated"),
		Config: &params.ChainConfig{ChainID: big.NewInt(4242), HomesteadBlock: zero, EIP150Block: zero, EIP155Block: zero,
			EIP158Block: zero, ByzantiumBlock: zero, ConstantinopleBlock: zero, PetersburgBlock: zero, IstanbulBlock: zero,
			BerlinBlock: zero, LondonBlock: zero, TerminalTotalDifficulty: zero, ShanghaiTime: &start, CancunTime: &start,
			BlobScheduleConfig: &params.BlobScheduleConfig{Cancun: params.DefaultCancunBlobConfig}}}
	for number := range contracts {
		r.addresses = append(r.addresses, numbered(0x1000+number))
	}
	for number := range 4 {
		key := must(crypto.ToECDSA(crypto.Keccak256([]byte{byte(number)})))
		r.keys = append(r.keys, key)
		r.addresses = append(r.addresses, crypto.PubkeyToAddress(key.PublicKey), numbered(0xe000+number))
		r.genesis.Alloc[crypto.PubkeyToAddress(key.PublicKey)] = types.Account{Balance: new(big.Int).Lsh(big.NewInt(1), 100)}
	}
	for number := range 10 {
		r.addresses = append(r.addresses, numbered(number))
	}
	r.addresses = append(r.addresses, r.genesis.Coinbase)
	for _, address := range r.addresses[:contracts] {
		code := (&writer{Rand: r.Rand, addresses: r.addresses}).program(1 + r.Intn(30))
		r.genesis.Alloc[address] = types.Account{Code: code, Nonce: 1, Balance: big.NewInt(int64(r.among(0, 3, 1000))),
			Storage: map[common.Hash]common.Hash{{31: byte(r.Intn(slots))}: {31: 1}}}
	}
	for number, each := range timed {
		r.genesis.Alloc[numbered(0xf000+number)] = types.Account{Code: each.code(), Balance: zero}
	}
	r.state = must(state.New(types.EmptyRootHash, state.NewDatabaseForTesting()))
	for address, account := range r.genesis.Alloc {
		r.state.SetBalance(address, uint256.MustFromBig(account.Balance), tracing.BalanceChangeUnspecified)
		r.state.SetNonce(address, account.Nonce, tracing.NonceChangeUnspecified)
		r.state.SetCode(address, account.Code, tracing.CodeChangeUnspecified)
		for key, value := range account.Storage {
			r.state.SetState(address, key, value)
		}
	}
	r.state.Finalise(r.genesis.Config.Rules(zero, true, 0))
	return r
}

func (r *replay) machine(header *types.Header, on vm.StateDB) *vm.EVM {
	block := vm.BlockContext{CanTransfer: core.CanTransfer, Transfer: core.Transfer, Coinbase: header.Coinbase,
		BlockNumber: header.Number, Time: header.Time, Difficulty: header.Difficulty, Random: &header.MixDigest,
		GasLimit: header.GasLimit, BaseFee: header.BaseFee, BlobBaseFee: big.NewInt(1),
		GetHash: func(number uint64) common.Hash { return r.headers[number].Hash() }}
	return vm.NewEVM(block, on, r.genesis.Config, vm.Config{})
}

func (r *replay) signer() types.Signer { return types.LatestSigner(r.genesis.Config) }

func (r *replay) sign(key *ecdsa.PrivateKey, nonce uint64, to *common.Address, data []byte, gas uint64) *types.Transaction {
	value, price := big.NewInt(int64(r.among(0, 0, 1, 1000))), big.NewInt(int64(7+r.Intn(5)))
	var list types.AccessList
	for range r.Intn(3) {
		list = append(list, types.AccessTuple{Address: r.addresses[r.Intn(len(r.addresses))],
			StorageKeys: []common.Hash{{31: byte(r.Intn(slots))}, {}}[:r.Intn(3)]})
	}
	if to != nil && r.Intn(3) == 0 {
		list = append(list, types.AccessTuple{Address: *to, StorageKeys: []common.Hash{{31: byte(r.Intn(slots))}}})
	}
	chain := r.genesis.Config.ChainID
	gas += 53_000 + 17*uint64(len(data)) + 6200*uint64(len(list))
	return types.MustSignNewTx(key, r.signer(), []types.TxData{
		&types.LegacyTx{Nonce: nonce, GasPrice: price, Gas: gas, To: to, Value: value, Data: data},
		&types.AccessListTx{ChainID: chain, Nonce: nonce, GasPrice: price, Gas: gas, To: to, Value: value, Data: data, AccessList: list},
		&types.DynamicFeeTx{ChainID: chain, Nonce: nonce, GasFeeCap: price, GasTipCap: big.NewInt(int64(r.Intn(5))), Gas: gas,
			To: to, Value: value, Data: data, AccessList: list},
	}[r.Intn(3)])
}

type wish struct {
	to   *common.Address
	data []byte
	gas  int
}

func (r *replay) round(wishes []wish) {
	nonces := map[*ecdsa.PrivateKey]uint64{}
	var sends []request
	var sent []*types.Transaction
	for _, each := range wishes {
		key := r.keys[r.Intn(len(r.keys))]
		tx := r.sign(key, r.state.GetNonce(crypto.PubkeyToAddress(key.PublicKey))+nonces[key], each.to, each.data, uint64(each.gas))
		nonces[key]++
		sent = append(sent, tx)
		sends = append(sends, ask("eth_sendRawTransaction", hexutil.Bytes(must(tx.MarshalBinary()))))
	}
	for i, answer := range r.node.batch(sends) {
		same("the hash of a transaction", as[common.Hash](answer), sent[i].Hash())
	}
	r.touched = map[common.Address]map[common.Hash]bool{}
	executed := 0
	for head := uint64(as[hexutil.Uint64](r.node.one("eth_blockNumber"))); uint64(len(r.headers)) <= head; {
		executed += r.nextBlock()
	}
	same("the number of transactions", executed, len(sent))
	r.compareState()
	r.compareCalls(sent)
}

func (r *replay) touch(address common.Address) map[common.Hash]bool {
	if r.touched[address] == nil {
		r.touched[address] = map[common.Hash]bool{}
	}
	return r.touched[address]
}

func (r *replay) nextBlock() int {
	number := hexutil.Uint64(len(r.headers))
	block := r.node.one("eth_getBlockByNumber", number, true)
	header := as[*types.Header](block)
	body := as[struct {
		Hash         common.Hash
		Size         hexutil.Uint64
		Transactions types.Transactions
	}](block)
	same("the hash of a block", body.Hash, header.Hash())
	same("the size of a block", uint64(body.Size),
		types.NewBlockWithHeader(header).WithBody(types.Body{Transactions: body.Transactions, Withdrawals: types.Withdrawals{}}).Size())
	if number > 0 {
		same("the parent", header.ParentHash, r.headers[number-1].Hash())
	}
	r.headers = append(r.headers, header)
	hooks := &tracing.Hooks{
		OnStorageChange: func(address common.Address, slot, _, _ common.Hash) { r.touch(address)[slot] = true },
		OnBalanceChange: func(address common.Address, _, _ *big.Int, _ tracing.BalanceChangeReason) { r.touch(address) },
		OnNonceChange:   func(address common.Address, _, _ uint64) { r.touch(address) }}
	machine, pool := r.machine(header, state.NewHookedState(r.state, hooks)), core.NewGasPool(header.GasLimit)
	told := as[types.Receipts](r.node.one("eth_getBlockReceipts", number))
	var receipts types.Receipts
	for i, tx := range body.Transactions {
		r.state.SetTxContext(tx.Hash(), i, 0)
		receipt, _, err := core.ApplyTransaction(context.Background(), machine, pool, r.state, header, tx)
		what := fmt.Sprintf("of transaction %d in block %d, to %v,", i, number, tx.To())
		same("the validity "+what, nil, err)
		same("the status and gas "+what, []uint64{told[i].Status, told[i].GasUsed}, []uint64{receipt.Status, receipt.GasUsed})
		same("the contract "+what, told[i].ContractAddress, receipt.ContractAddress)
		same("the bloom "+what, told[i].Bloom, receipt.Bloom)
		same("the number of logs "+what, len(told[i].Logs), len(receipt.Logs))
		for j, each := range receipt.Logs {
			ours := told[i].Logs[j]
			same("a log "+what, []any{ours.Address, ours.Topics, ours.Data}, []any{each.Address, each.Topics, each.Data})
		}
		r.counts[[]string{"failed", "succeeded"}[receipt.Status]]++
		r.counts["logs"] += len(receipt.Logs)
		receipts = append(receipts, receipt)
	}
	same("the root of transactions", header.TxHash, types.DeriveSha(body.Transactions, trie.NewStackTrie(nil)))
	same("the root of receipts", header.ReceiptHash, types.DeriveSha(receipts, trie.NewStackTrie(nil)))
	same("the bloom of a block", header.Bloom, types.MergeBloom(receipts))
	return len(receipts)
}

func (r *replay) compareState() {
	var asked []request
	var expected []any
	expect := func(value any, method string, arguments ...any) {
		asked, expected = append(asked, ask(method, append(arguments, "latest")...)), append(expected, value)
	}
	for address, keys := range r.touched {
		expect(r.state.GetBalance(address).Hex(), "eth_getBalance", address)
		expect(hexutil.Uint64(r.state.GetNonce(address)), "eth_getTransactionCount", address)
		expect(hexutil.Bytes(r.state.GetCode(address)), "eth_getCode", address)
		for slot := range slots {
			keys[common.Hash{31: byte(slot)}] = true
		}
		for key := range keys {
			expect(r.state.GetState(address, key), "eth_getStorageAt", address, key)
		}
	}
	for i, answer := range r.node.batch(asked) {
		same(fmt.Sprint(asked[i]), as[string](answer), expected[i])
	}
	r.counts["values of the state"] += len(asked)
}

// Receipts do not tell what a transaction returned. So each is also called, at the latest block.
func (r *replay) compareCalls(sent []*types.Transaction) {
	header := r.headers[len(r.headers)-1]
	var asked []request
	var results []*core.ExecutionResult
	for _, tx := range sent {
		message := must(core.TransactionToMessage(tx, r.signer(), header.BaseFee))
		message.Nonce = r.state.GetNonce(message.From)
		mark := r.state.Snapshot()
		results = append(results, must(core.ApplyMessage(r.machine(header, r.state), message, core.NewGasPool(header.GasLimit))))
		r.state.RevertToSnapshot(mark)
		asked = append(asked, ask("eth_call", map[string]any{"from": message.From, "to": tx.To(), "gas": hexutil.Uint64(tx.Gas()),
			"maxFeePerGas": (*hexutil.Big)(tx.GasFeeCap()), "maxPriorityFeePerGas": (*hexutil.Big)(tx.GasTipCap()),
			"value": (*hexutil.Big)(tx.Value()), "input": hexutil.Bytes(tx.Data()), "accessList": tx.AccessList()}, "latest"))
	}
	for i, answer := range r.node.batch(asked) {
		what := fmt.Sprintf("of the call %v, with the error %v,", asked[i], answer.Error)
		same("the failure "+what, answer.Error != nil, results[i].Failed())
		if answer.Error == nil {
			same("the output "+what, as[hexutil.Bytes](answer), hexutil.Bytes(results[i].Return()))
		} else {
			same("the reason "+what, answer.Error.Data, hexutil.Bytes(results[i].Revert()))
		}
	}
}

func (r *replay) generated(count, contracts int) []wish {
	var wishes []wish
	for range count {
		each := wish{data: r.bytes(r.among(0, 4, 36, 200)), gas: r.among(0, r.Intn(100_000), 400_000, 1_000_000, 6_000_000)}
		switch r.Intn(10) {
		case 0:
			each.data = r.initCode()
		case 1:
			each.to = &r.addresses[r.Intn(len(r.addresses))]
		default:
			each.to = &r.addresses[r.Intn(contracts)]
		}
		wishes = append(wishes, each)
	}
	return wishes
}

// The inputs of go-ethereum's own tests of precompiles.
func vectors(folder string) []wish {
	var wishes []wish
	for _, file := range []struct {
		name    string
		address int
	}{{"ecRecover", 1}, {"modexp", 5}, {"modexp_eip2565", 5}, {"bn256Add", 6}, {"bn256ScalarMul", 7}, {"bn256Pairing", 8},
		{"blake2F", 9}, {"fail-blake2f", 9}} {
		var cases []struct{ Input string }
		if err := json.Unmarshal(must(os.ReadFile(filepath.Join(folder, file.name+".json"))), &cases); err != nil {
			log.Fatal(err)
		}
		to := numbered(file.address)
		for _, each := range cases {
			wishes = append(wishes, wish{&to, common.FromHex(each.Input), 1_000_000})
		}
	}
	return wishes
}

func main() {
	seed := flag.Int64("seed", 1, "of the programs and transactions")
	contracts := flag.Int("contracts", 200, "in the genesis")
	rounds := flag.Int("rounds", 5, "of 150 transactions")
	url := flag.String("url", "", "of a node that began with this seed's genesis; without it, the genesis is printed")
	folder := flag.String("vectors", "", "go-ethereum's core/vm/testdata/precompiles")
	speed := flag.Bool("speed", false, "time both machines instead")
	flag.Parse()
	log.SetFlags(0)
	r := newReplay(*seed, *contracts)
	if *url == "" {
		fmt.Println(string(must(json.MarshalIndent(r.genesis, "", " "))))
		return
	}
	r.node = client{*url}
	r.nextBlock()
	if *speed {
		r.race()
		return
	}
	if *folder != "" {
		r.round(vectors(*folder))
	}
	for range *rounds {
		r.round(r.generated(150, *contracts))
	}
	fmt.Printf("seed %d: equal in %d blocks: %v\n", *seed, len(r.headers), r.counts)
}
