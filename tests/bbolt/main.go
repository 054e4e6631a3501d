// Checks bbolt files with bbolt: as they are, and while their keys are deleted in several orders.
package main

import (
	"bytes"
	"fmt"
	"math/rand"
	"os"
	"slices"

	"go.etcd.io/bbolt"
)

type pair struct{ bucket, key []byte }

var orders = map[string]func([]pair){
	"first to last": func([]pair) {},
	"last to first": slices.Reverse[[]pair],
	"at random": func(all []pair) {
		rand.New(rand.NewSource(1)).Shuffle(len(all), func(i, j int) { all[i], all[j] = all[j], all[i] })
	},
}

func must(err error) {
	if err != nil {
		panic(err)
	}
}

// checked runs bbolt's checker, and gives all pairs.
func checked(db *bbolt.DB) (all []pair) {
	must(db.View(func(tx *bbolt.Tx) error {
		var flaw error
		for flaw = range tx.Check() {
		}
		must(flaw)
		return tx.ForEach(func(name []byte, bucket *bbolt.Bucket) error {
			name = bytes.Clone(name)
			return bucket.ForEach(func(key, _ []byte) error {
				all = append(all, pair{name, bytes.Clone(key)})
				return nil
			})
		})
	}))
	return all
}

// empty deletes all keys from a copy of the file. The first commits delete one key each, because a page that is
// left small is merged, and an empty one is only dropped.
func empty(path string, order func([]pair)) (failure any) {
	defer func() { failure = recover() }()
	content, err := os.ReadFile(path)
	must(err)
	file, err := os.CreateTemp("", "bbolt")
	must(err)
	defer os.Remove(file.Name())
	_, err = file.Write(content)
	must(err)
	must(file.Close())
	db, err := bbolt.Open(file.Name(), 0o600, &bbolt.Options{NoSync: true, NoGrowSync: true})
	must(err)
	defer db.Close()
	left := checked(db)
	order(left)
	for commit := 0; len(left) > 0; commit++ {
		count := min(len(left), 1<<(commit/3))
		must(db.Update(func(tx *bbolt.Tx) error {
			for _, each := range left[:count] {
				must(tx.Bucket(each.bucket).Delete(each.key))
			}
			return nil
		}))
		left = left[count:]
		if found := len(checked(db)); found != len(left) {
			return fmt.Sprintf("%d keys are left instead of %d", found, len(left))
		}
	}
	return nil
}

func main() {
	passed, failed := 0, 0
	for _, path := range os.Args[1:] {
		for name, order := range orders {
			if failure := empty(path, order); failure != nil {
				fmt.Printf("FAILED  %s, %s: %v\n", path, name, failure)
				failed++
			} else {
				passed++
			}
		}
	}
	fmt.Printf("%d passed, %d failed\n", passed, failed)
	if failed > 0 || passed == 0 {
		os.Exit(1)
	}
}
