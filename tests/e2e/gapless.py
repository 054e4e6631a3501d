"""The revisions of a sharded keyspace, which have gaps, as etcd would have counted them."""
import bisect
from collections.abc import Callable, Iterator
from typing import Any

Json = dict[str, Any]


class Gapless:
    """It learns by a watcher which revisions have events. So learn() must be called before each compaction."""

    def __init__(self, watch: Callable[[list[Json]], Iterator[Json]]) -> None:
        self.watch, self.written, self.known = watch, [1], 1

    def learn(self) -> None:
        create = {'key': 'AA==', 'range_end': 'AA==', 'start_revision': self.known + 1}
        if int(next(self.watch([{'create_request': {'key': 'AA=='}}]))['result']['header']['revision']) <= self.known:
            return
        for answer in self.watch([{'create_request': create}, {'progress_request': {}}]):
            result = answer['result']
            assert not result.get('canceled'), result
            for event in result.get('events', []):
                if (revision := int(event['kv']['mod_revision'])) != self.written[-1]:
                    assert revision > max(self.written[-1], self.known), 'a watcher got an event out of order'
                    self.written.append(revision)
            if result.get('watch_id') == '-1':
                self.known = int(result['header']['revision'])
                return

    def counted(self, revision: int) -> int:
        if revision > self.known:
            self.learn()
        return bisect.bisect_right(self.written, revision) + max(0, revision - self.known) if revision > 0 else revision

    def real(self, counted: int) -> int:
        if counted > len(self.written):
            return self.known + counted - len(self.written)
        return self.written[counted - 1] if counted > 0 else counted
