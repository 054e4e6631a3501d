package main

import (
	"context"
	"errors"
	"os"
	"strconv"
	"time"

	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.etcd.io/etcd/client/v3/concurrency"
)

// step raises the counter by compare-and-swap, unless the run is over. It returns the counter as it was read.
func step(c *clientv3.Client) (count int64, over bool) {
	ctx, cancel := context.WithTimeout(context.Background(), 5*time.Second)
	defer cancel()
	read, err := c.Txn(ctx).Then(clientv3.OpGet("go/count"), clientv3.OpGet("go/stop")).Commit()
	if err != nil {
		return 0, false
	}
	count = read.Responses[0].GetResponseRange().Kvs[0].Version
	if read.Responses[1].GetResponseRange().Count > 0 {
		return count, true
	}
	// The next read tells what came of it.
	_, _ = c.Txn(ctx).If(clientv3.Compare(clientv3.Version("go/count"), "=", count)).
		Then(clientv3.OpPut("go/count", strconv.FormatInt(count+1, 10))).Commit()
	return count, false
}

// failover is the scenario that ../run describes.
func failover(ctx context.Context, c *clientv3.Client) error {
	session, err := concurrency.NewSession(c, concurrency.WithTTL(15))
	if err != nil {
		return err
	}
	if _, err := c.Put(ctx, "go/alive", "", clientv3.WithLease(session.Lease())); err != nil {
		return err
	}
	first, err := c.Put(ctx, "go/count", "1")
	if err != nil {
		return err
	}
	changes := c.Watch(ctx, "go/count", clientv3.WithRev(first.Header.Revision))
	count, over := step(c)
	for ; !over; count, over = step(c) {
		time.Sleep(50 * time.Millisecond)
	}
	if err := seesEveryCount(changes, count); err != nil {
		return err
	}
	_, err = c.Put(ctx, "foreign", "")
	if errors.Is(err, rpctypes.ErrPermissionDenied) != (os.Getenv("CLIENT_USER") != "") {
		return expect(false, "a put of a foreign key gave %v", err)
	}
	return session.Close()
}

func seesEveryCount(changes clientv3.WatchChan, last int64) error {
	for next := int64(1); next <= last; {
		answer, open := <-changes
		if !open || answer.Err() != nil {
			return expect(false, "the watch ended: %v", answer.Err())
		}
		for _, event := range answer.Events {
			if string(event.Kv.Value) != strconv.FormatInt(next, 10) {
				return expect(false, "the watch saw %s instead of %d", event.Kv.Value, next)
			}
			next++
		}
	}
	return nil
}
