// Checks a verifiable log with verifiers that know nothing of Quorate.
//
//	check tlog URL KEYS [EARLIER]   sumdb/note and sumdb/tlog: the quorum, every entry, and an earlier checkpoint
//	check fsck URL KEYS             Tessera's fsck: every tile, computed again from the entries
//	check receipt FILE KEYS         sumdb/note and sumdb/tlog: the quorum and the inclusion
//
// KEYS is a copy of /log/keys. Only its first set is trusted.
package main

import (
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"fmt"
	"net/url"
	"os"
	"strconv"
	"strings"

	"github.com/transparency-dev/merkle/rfc6962"
	"github.com/transparency-dev/tessera/api"
	"github.com/transparency-dev/tessera/client"
	"github.com/transparency-dev/tessera/fsck"
	"golang.org/x/mod/sumdb/note"
	"golang.org/x/mod/sumdb/tlog"
)

var background = context.Background()

func check(err error) {
	if err != nil {
		fmt.Println("refused:", err)
		os.Exit(1)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

type signers struct {
	origin         string
	quorum, voters int
	keys           []note.Verifier
}

// open counts the signers, since note.Open is content with one.
func (s signers) open(text string, needed int) *note.Note {
	opened := must(note.Open([]byte(text), note.VerifierList(s.keys...)))
	if len(opened.Sigs) < needed {
		check(fmt.Errorf("%d signatures of %d", len(opened.Sigs), needed))
	}
	return opened
}

func (s signers) tree(checkpoint string) tlog.Tree {
	lines := strings.Split(s.open(checkpoint, s.quorum).Text, "\n")
	if len(lines) != 4 || lines[0] != s.origin {
		check(errors.New("no checkpoint of this log"))
	}
	return tlog.Tree{N: must(strconv.ParseInt(lines[1], 10, 64)), Hash: must(tlog.ParseHash(lines[2]))}
}

// lastSigners follows the sets from the first one.
func lastSigners(file string) (set signers) {
	for number, text := range strings.SplitAfter(string(must(os.ReadFile(file))), "\n--\n") {
		text = strings.TrimSuffix(text, "--\n")
		if number > 0 {
			text = set.open(text, set.voters-set.quorum+1).Text
		}
		lines := strings.Split(text, "\n")
		set = signers{origin: lines[1]}
		for _, line := range lines[2:] {
			switch word, rest, _ := strings.Cut(line, " "); word {
			case "quorum":
				set.quorum = must(strconv.Atoi(rest))
			case "voters":
				set.voters = must(strconv.Atoi(rest))
			case "key":
				set.keys = append(set.keys, must(note.NewVerifier(rest)))
			}
		}
	}
	return set
}

type tiles struct{ *client.HTTPFetcher }

func (tiles) Height() int                     { return 8 }
func (tiles) SaveTiles([]tlog.Tile, [][]byte) {}
func (t tiles) ReadTiles(wanted []tlog.Tile) (data [][]byte, _ error) {
	for _, tile := range wanted {
		data = append(data, must(t.ReadTile(background, uint64(tile.L), uint64(tile.N), uint8(tile.W))))
	}
	return data, nil
}

func checkWithTlog(log *client.HTTPFetcher, set signers, earlier []string) {
	tree := set.tree(string(must(log.ReadCheckpoint(background))))
	hashes := tlog.TileHashReader(tree, tiles{log})
	for first := int64(0); first < tree.N; first += 256 {
		width := min(256, tree.N-first)
		var bundle api.EntryBundle
		check(bundle.UnmarshalText(must(log.ReadEntryBundle(background, uint64(first/256), uint8(width)))))
		var indexes []int64
		for i := range width {
			indexes = append(indexes, tlog.StoredHashIndex(0, first+i))
		}
		for i, leaf := range must(hashes.ReadHashes(indexes)) {
			if i >= len(bundle.Entries) || tlog.RecordHash(bundle.Entries[i]) != leaf {
				check(fmt.Errorf("entry %d is not that of its leaf", first+int64(i)))
			}
		}
		proof := must(tlog.ProveRecord(tree.N, first, hashes))
		check(tlog.CheckRecord(proof, tree.N, tree.Hash, first, tlog.RecordHash(bundle.Entries[0])))
	}
	for _, file := range earlier {
		old := set.tree(string(must(os.ReadFile(file))))
		check(tlog.CheckTree(must(tlog.ProveTree(tree.N, old.N, hashes)), tree.N, tree.Hash, old.N, old.Hash))
	}
}

func leafHashes(text []byte) (hashes [][]byte, _ error) {
	var bundle api.EntryBundle
	if err := bundle.UnmarshalText(text); err != nil {
		return nil, err
	}
	for _, entry := range bundle.Entries {
		hashes = append(hashes, rfc6962.DefaultHasher.HashLeaf(entry))
	}
	return hashes, nil
}

// The library, since the command ends with status 0 on a corrupt log. Each wrong tile ends one worker, and it
// hangs without any.
func checkWithFsck(log *client.HTTPFetcher, set signers) {
	first := set.open(string(must(log.ReadCheckpoint(background))), 1).Sigs[0]
	key := must(note.VerifierList(set.keys...).Verifier(first.Name, first.Hash))
	check(fsck.New(set.origin, key, log, leafHashes, fsck.Opts{N: 16}).Check(background))
}

func checkReceipt(text string, set signers) {
	head, checkpoint, _ := strings.Cut(text, "\n\n")
	lines := strings.Split(head, "\n")
	if lines[0] != "c2sp.org/tlog-proof@v1" {
		check(errors.New("no tlog-proof"))
	}
	extra := must(base64.StdEncoding.DecodeString(strings.TrimPrefix(lines[1], "extra ")))
	entry := sha256.Sum256(extra[4:][:binary.BigEndian.Uint32(extra)])
	index := must(strconv.ParseInt(strings.TrimPrefix(lines[2], "index "), 10, 64))
	var proof tlog.RecordProof
	for _, line := range lines[3:] {
		proof = append(proof, must(tlog.ParseHash(line)))
	}
	tree := set.tree(checkpoint)
	check(tlog.CheckRecord(proof, tree.N, tree.Hash, index, tlog.RecordHash(entry[:])))
}

func main() {
	verifier, what, set := os.Args[1], os.Args[2], lastSigners(os.Args[3])
	switch verifier {
	case "receipt":
		checkReceipt(string(must(os.ReadFile(what))), set)
	case "tlog":
		checkWithTlog(must(client.NewHTTPFetcher(must(url.Parse(what)), nil)), set, os.Args[4:])
	case "fsck":
		checkWithFsck(must(client.NewHTTPFetcher(must(url.Parse(what)), nil)), set)
	default:
		panic("there is no verifier " + verifier)
	}
	fmt.Println("accepted")
}
