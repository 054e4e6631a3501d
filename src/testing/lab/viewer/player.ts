import type { Run } from './run';

// How many ms of the run pass in a second of ours.
const paces = [0.2, 0.5, 1, 2, 5, 10, 20, 50, 100, 200, 500, 1000];
const boring = 0.35; // seconds: for longer nobody looks at a picture in which nothing moves

// Where in the run we are, and how it goes on.
export class Player {
  time: number;
  moment: number;
  playing = false;
  private pace: number;
  private before = 0; // when the last frame was drawn
  private readonly watchers: (() => void)[] = [];

  constructor(readonly run: Run) {
    this.moment = 0;
    this.time = run.times[0] ?? 0;
    this.pace = paces.indexOf(usualPace(run));
  }

  watch(watcher: () => void): void {
    this.watchers.push(watcher);
  }

  seek(time: number): void {
    this.time = Math.min(Math.max(time, this.run.times[0] ?? 0), this.run.end);
    this.moment = this.run.momentAt(this.time);
    this.changed();
  }

  show(moment: number): void {
    this.playing = false;
    this.moment = Math.min(Math.max(moment, 0), this.run.times.length - 1);
    this.time = this.run.times[this.moment] ?? 0;
    this.changed();
  }

  toggle(): void {
    if (!this.playing && this.time >= this.run.end) this.seek(0);
    this.playing = !this.playing;
    this.changed();
    if (this.playing) requestAnimationFrame((now) => this.begin(now));
  }

  get speed(): number {
    return paces[this.pace]!;
  }

  goAt(pace: number): void {
    this.pace = Math.max(paces.findLastIndex((each) => each <= pace), 0);
  }

  faster(steps: number): void {
    this.pace = Math.min(Math.max(this.pace + steps, 0), paces.length - 1);
    this.changed();
  }

  private begin(now: number): void {
    this.before = now;
    this.tick(now);
  }

  private tick(now: number): void {
    if (!this.playing) return;
    const seconds = Math.min((now - this.before) / 1000, 0.1);
    this.before = now;
    this.seek(this.time + this.skipped(seconds) + seconds * this.speed);
    if (this.time >= this.run.end) this.playing = false;
    if (!this.playing) return this.changed();
    requestAnimationFrame((next) => this.tick(next));
  }

  // Where nothing is on its way for long, time leaps.
  private skipped(seconds: number): number {
    const next = this.run.times[this.moment + 1];
    if (next === undefined || this.run.flights.at(this.time).length !== 0) return 0;
    const gap = next - this.time;
    return gap > boring * this.speed ? (gap * seconds) / boring : 0;
  }

  private changed(): void {
    for (const watcher of this.watchers) watcher();
  }
}

// A message should take about a second.
function usualPace(run: Run): number {
  const flights = run.messages.filter((message) => !message.lost).map((message) => message.arrives - message.sent);
  flights.sort((a, b) => a - b);
  const usual = flights[flights.length >> 1] ?? 1;
  return paces.find((pace) => pace >= usual) ?? paces[paces.length - 1]!;
}
