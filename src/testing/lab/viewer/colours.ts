import type { Run } from './run';

const hues = 6; // that can be told apart, as --hue-0 and so on in style.css
const reply = /(?<=.)(Reply|Ack|Response|Answer)$/;

export function isReply(type: string): boolean {
  return reply.test(type);
}

// The name of a message: its first word, or that behind "slot 3:".
export function typeOf(message: string): string {
  return message.replace(/^slot \d+: /, '').split(' ', 1)[0]!;
}

// What a message is about: "Vote" of a message that begins with VoteReply.
export function stem(message: string): string {
  return typeOf(message).replace(reply, '');
}

// Messages and their replies have a colour; the rarest share one.
export class Colours {
  readonly stems: readonly string[]; // the most frequent first
  private readonly hue = new Map<string, number>();

  constructor(run: Run) {
    const count = new Map<string, number>();
    for (const { type } of run.messages) count.set(stem(type), (count.get(stem(type)) ?? 0) + 1);
    this.stems = [...count.keys()].sort((a, b) => count.get(b)! - count.get(a)!);
    this.stems.forEach((name, i) => this.hue.set(name, i));
  }

  of(message: string): string {
    const hue = this.hue.get(stem(message)) ?? hues;
    return hue < hues ? `var(--hue-${hue})` : 'var(--hue-rest)';
  }
}
