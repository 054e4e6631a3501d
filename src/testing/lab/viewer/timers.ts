import { firstAbove, History } from './history';
import { grouped, type Act } from './picture';
import type { Run } from './run';

export interface Countdown {
  left: number; // ms
  whole: number;
}

// The next timer of each node of a log.
export class Timers {
  private readonly told = new Map<number, History<Countdown | undefined>>();
  private readonly marks = new Map<number, { times: number[]; fired: boolean[] }>();

  constructor(
    private readonly run: Run,
    act: Act,
  ) {
    for (const { node, moment, left, whole } of run.eventsOf(act, 'countdown')) {
      if (!this.told.has(node)) this.told.set(node, new History<Countdown | undefined>(undefined));
      this.told.get(node)!.set(moment, whole === 0 ? undefined : { left: left / 1e6, whole: whole / 1e6 });
    }
    // Timer 1 is that of elections, and 2 that of heartbeats. The others serve reads and the host.
    const marks = run.eventsOf(act, 'timer', 'start', 'down').filter((each) => each.event !== 'timer' || each.number <= 2);
    for (const [node, own] of grouped(marks, (each) => each.node))
      this.marks.set(node, { times: own.map((each) => each.t / 1e6), fired: own.map((each) => each.event === 'timer') });
  }

  at(node: number, moment: number, time: number): Countdown | undefined {
    const told = this.told.get(node);
    return told ? this.directed(told, moment, time) : this.inHindsight(node, time);
  }

  // In a scenario a clock leaps. The bar takes the time between two steps for that.
  private directed(told: History<Countdown | undefined>, moment: number, time: number): Countdown | undefined {
    const [now, next] = [told.at(moment), told.at(moment + 1)];
    const [from, to] = [this.run.times[moment], this.run.times[moment + 1]];
    if (!now || !next || from === undefined || to === undefined || next.whole !== now.whole || next.left > now.left) return now;
    return { left: now.left + ((next.left - now.left) * (time - from)) / (to - from), whole: now.whole };
  }

  // A seeded run tells only when timers fire, so the bar runs from one to the next.
  private inHindsight(node: number, time: number): Countdown | undefined {
    const marks = this.marks.get(node);
    if (!marks) return undefined;
    const next = firstAbove(marks.times, time);
    const [from, to] = [marks.times[next - 1], marks.times[next]];
    return from !== undefined && to !== undefined && marks.fired[next] ? { left: to - time, whole: to - from } : undefined;
  }
}
