package main

import (
	"bytes"
	"encoding/json"
	"log"
	"net/http"
	"slices"

	"github.com/ethereum/go-ethereum/common/hexutil"
)

type client struct{ url string }

type request struct {
	Version string `json:"jsonrpc"`
	ID      int    `json:"id"`
	Method  string `json:"method"`
	Params  []any  `json:"params"`
}

type answer struct {
	Result json.RawMessage
	Error  *struct {
		Message string
		Data    hexutil.Bytes
	}
}

func ask(method string, arguments ...any) request { return request{"2.0", 1, method, arguments} }

func (c client) batch(requests []request) (all []answer) {
	for part := range slices.Chunk(requests, 500) {
		response := must(http.Post(c.url, "application/json", bytes.NewReader(must(json.Marshal(part)))))
		var answers []answer
		if err := json.NewDecoder(response.Body).Decode(&answers); err != nil || len(answers) != len(part) {
			log.Fatalf("%d answers to %d requests: %v", len(answers), len(part), err)
		}
		response.Body.Close()
		all = append(all, answers...)
	}
	return all
}

func (c client) one(method string, arguments ...any) answer {
	return c.batch([]request{ask(method, arguments...)})[0]
}

func as[T any](given answer) (value T) {
	if given.Error != nil {
		log.Fatal(given.Error.Message)
	}
	if err := json.Unmarshal(given.Result, &value); err != nil {
		log.Fatalf("%v in %s", err, given.Result)
	}
	return value
}
