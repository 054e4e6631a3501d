import type { Claim } from './film';

// The messages of a run, and which of them are on their way at a given time.
export interface Message {
  from: number;
  to: number;
  type: string; // the first word of its text
  text: string;
  sent: number;
  arrives: number;
  lost: boolean;
  claim: Claim | undefined;
}

const block = 128;

export class Flights {
  private readonly latest: number[] = []; // arrival within each block of messages

  // In the order in which they were sent.
  constructor(private readonly messages: readonly Message[]) {
    messages.forEach((message, i) => {
      const at = Math.floor(i / block);
      this.latest[at] = Math.max(this.latest[at] ?? 0, message.arrives);
    });
  }

  at(time: number): Message[] {
    const found: Message[] = [];
    for (let i = 0; i < this.latest.length; ++i) {
      if (this.latest[i]! <= time) continue;
      for (const message of this.messages.slice(i * block, (i + 1) * block)) {
        if (message.sent > time) return found;
        if (message.arrives > time) found.push(message);
      }
    }
    return found;
  }
}
