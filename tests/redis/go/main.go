// The scenario of tests/redis/run. Prints how many increments had an unknown outcome.
package main

import (
	"context"
	"errors"
	"fmt"
	"log"
	"os"
	"time"

	"github.com/redis/go-redis/v9"
)

var ctx = context.Background()
var gossip = len(os.Args) > 2

func expect(what string, got, wanted any) {
	if fmt.Sprint(got) != fmt.Sprint(wanted) {
		log.Fatalf("%s: %v, and not %v", what, got, wanted)
	}
}

func commands(address string, protocol int) {
	client := redis.NewClient(&redis.Options{Addr: address, Protocol: protocol, DB: protocol, ClientName: "test", MinIdleConns: 2})
	defer client.Close()
	_, err := client.Pipelined(ctx, func(pipe redis.Pipeliner) error {
		for i := 0; i < 300; i++ {
			pipe.SAdd(ctx, "s", i)
			pipe.HIncrByFloat(ctx, "h", "sum", 0.1)
		}
		return nil
	})
	expect("a pipeline", err, nil)
	expect("HGETALL", client.HGetAll(ctx, "h").Val(), map[string]string{"sum": "30"})
	expect("GET", client.Get(ctx, "no").Err(), redis.Nil)
	expect("COMMAND", client.Command(ctx).Val()["get"].ReadOnly, true)
	members := map[string]bool{}
	for each := client.SScan(ctx, "s", 0, "", 50).Iterator(); each.Next(ctx); {
		members[each.Val()] = true
	}
	expect("SSCAN", len(members), 300)
	expect("SET NX", client.SetNX(ctx, "lock", "me", 50*time.Millisecond).Val(), !gossip)
	for client.Exists(ctx, "lock").Val() != 0 {
	}
	expect("LPUSH", client.LPush(ctx, "l", "x").Err() == nil, true)
}

func main() {
	address := "127.0.0.1:" + os.Args[1]
	commands(address, 2)
	commands(address, 3)
	if gossip {
		return
	}
	client := redis.NewClient(&redis.Options{Addr: address, ReadTimeout: 10 * time.Second})
	unknown := 0
	for done := 0; done < 200; {
		err := client.Watch(ctx, func(tx *redis.Tx) error {
			now, err := tx.Get(ctx, "count").Int()
			if err != nil && !errors.Is(err, redis.Nil) {
				return err
			}
			_, err = tx.TxPipelined(ctx, func(pipe redis.Pipeliner) error { return pipe.Set(ctx, "count", now+1, 0).Err() })
			return err
		}, "count")
		switch {
		case err == nil:
			done++
		case redis.HasErrorPrefix(err, "UNCERTAIN") || redis.HasErrorPrefix(err, "CLUSTERDOWN"):
			unknown++
		default:
			expect("a transaction", err, redis.TxFailedErr)
		}
	}
	fmt.Println(unknown)
}
