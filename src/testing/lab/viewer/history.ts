// A value that changes while a run goes on, and what it was at each moment.
export class History<T> {
  private readonly since: number[] = [];
  private readonly values: T[] = [];

  constructor(private readonly first: T) {}

  // Moments never go back.
  set(moment: number, value: T): void {
    const last = this.since.length - 1;
    if (this.since[last] === moment) {
      this.values[last] = value;
    } else if (value !== this.latest()) {
      this.since.push(moment);
      this.values.push(value);
    }
  }

  latest(): T {
    return this.values.length === 0 ? this.first : this.values[this.values.length - 1]!;
  }

  at(moment: number): T {
    const after = firstAbove(this.since, moment);
    return after === 0 ? this.first : this.values[after - 1]!;
  }

  changedAt(moment: number): boolean {
    return this.since[firstAbove(this.since, moment) - 1] === moment;
  }
}

// The place of the first number above `limit` in a list that rises.
export function firstAbove(sorted: ArrayLike<number>, limit: number): number {
  let low = 0;
  let high = sorted.length;
  while (low < high) {
    const middle = (low + high) >> 1;
    if (sorted[middle]! > limit) high = middle;
    else low = middle + 1;
  }
  return low;
}
