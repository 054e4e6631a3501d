import type { Entry } from './film';
import { History } from './history';

export interface Line extends Entry {
  durable: boolean; // on the node's disk: a crash does not take it
  applied: boolean;
  fresh: boolean; // written at this very moment
}

// The log of one node, at every moment of the run.
export class LogStory {
  readonly applied = new History(0);
  readonly ahead = new History<readonly Entry[]>([]); // accepted behind a gap, and so not yet in the log
  readonly commands = new Map<number, Entry>(); // as they were executed: without the signature that a Byzantine log keeps
  private readonly entries = new Map<number, History<Entry | null>>();
  private readonly first = new History(1);
  private readonly last = new History(0);
  private readonly durable = new History(0);
  private readonly writing = new Map<number, number>(); // tickets of writes in flight: up to where each brings the log

  append(moment: number, entry: Entry): void {
    let history = this.entries.get(entry.index);
    if (!history) this.entries.set(entry.index, (history = new History<Entry | null>(null)));
    history.set(moment, entry);
    if (this.last.latest() < this.first.latest()) this.first.set(moment, entry.index);
    this.last.set(moment, entry.index);
  }

  truncate(moment: number, from: number): void {
    this.last.set(moment, from - 1);
    this.durable.set(moment, Math.min(this.durable.latest(), from - 1));
    for (const [ticket, upto] of this.writing) this.writing.set(ticket, Math.min(upto, from - 1));
  }

  forget(moment: number, upto: number): void {
    this.first.set(moment, Math.max(this.first.latest(), upto + 1));
    this.last.set(moment, Math.max(this.last.latest(), upto));
  }

  written(ticket: number): void {
    this.writing.set(ticket, this.last.latest());
  }

  synced(moment: number, ticket: number): void {
    let upto = this.durable.latest();
    for (const [written, last] of this.writing) {
      if (written > ticket) continue;
      upto = Math.max(upto, last);
      this.writing.delete(written);
    }
    this.durable.set(moment, Math.min(upto, this.last.latest()));
  }

  // With what its disk held.
  restart(moment: number, first: number, last: number): void {
    this.writing.clear();
    this.first.set(moment, Math.max(first, 1));
    this.last.set(moment, last);
    this.durable.set(moment, last);
  }

  span(moment: number): { first: number; last: number } {
    return { first: this.first.at(moment), last: this.last.at(moment) };
  }

  line(moment: number, index: number): Line | undefined {
    const early = index > this.last.at(moment) && this.ahead.at(moment).findLast((each) => each.index === index);
    if (early) return { ...early, durable: true, applied: false, fresh: false };
    const history = this.entries.get(index);
    const entry = history?.at(moment);
    if (!history || !entry || index < this.first.at(moment) || index > this.last.at(moment)) return undefined;
    const { says } = this.commands.get(index) ?? entry;
    return { ...entry, says, durable: index <= this.durable.at(moment), applied: index <= this.applied.at(moment), fresh: history.changedAt(moment) };
  }
}
