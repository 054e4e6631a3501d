// What the page is given: one run as `quorate lab show` tells it (src/testing/lab/film.h), in the order in which it happened.
interface At {
  t: number; // nanoseconds since the run began
}

export interface Entry {
  index: number;
  epoch: number;
  says: string;
}

// What a message of a Byzantine log stands for. Equal values have equal names.
export interface Claim {
  view: number;
  slot?: number;
  value?: string;
  parent?: number; // of a proposed block: the view of the block before it,
  requests?: number; // and how many it holds
}

export interface BlockFact {
  id: string;
  parent: string;
  height: number;
  producer: number;
  payments: [coin: string, to: string][];
}

export type FilmEvent = At &
  (
    | { event: 'run'; title: string; repeat: string; live?: boolean } // live: of a real cluster
    | { event: 'send'; node: number; to: number; arrives: number[]; says: string; claim?: Claim | null }
    | { event: 'deliver'; node: number; from: number; says: string }
    | { event: 'state'; node: number; says: string; applied: number }
    | ({ event: 'append'; node: number } & Entry) // to the log; the disk does not have it yet
    | { event: 'truncate'; node: number; from: number }
    | { event: 'forget'; node: number; upto: number }
    | { event: 'written'; node: number; ticket: number } // all of the above since the last of these
    | { event: 'durable'; node: number; ticket: number }
    | { event: 'start'; node: number; first?: number; last?: number }
    | { event: 'down'; node: number; says: string }
    | { event: 'leader'; node: number; leader: number; epoch: number }
    | { event: 'links'; cut: [number, number][] }
    | { event: 'note' | 'remark'; node: number; says: string } // a note tells the outcome: a decision, say
    | { event: 'ask' | 'answer'; node: number; client: number; says: string }
    | { event: 'fault' | 'heal' | 'phase' | 'chapter' | 'failure'; says: string }
    | { event: 'unmet'; says: string } // an expectation of a scenario
    | { event: 'stage' } // a scenario goes on with another protocol
    | { event: 'traitor'; node: number }
    | { event: 'voters'; node: number; is: number[] }
    | { event: 'timer'; node: number; number: number } // it fires
    | { event: 'countdown'; node: number; left: number; whole: number } // of the next timer; nanoseconds
    | { event: 'knows'; node: number; is: { subject: string; version: [number, number]; says: string } }
    | { event: 'block'; node: number; is: BlockFact } // the node has it
    | { event: 'head'; node: number; is: string } // the end of its chain
    | { event: 'final'; node: number; is: string }
    | { event: 'slashed'; node: number; is: number }
  );

export function readFilm(text: string): FilmEvent[] {
  return JSON.parse(text, (_name, value: unknown) => (typeof value === 'string' ? unwrapped(unwrapped(value)) : value)) as FilmEvent[];
}

// The trace writes each byte of a text as a code point, and the film does that again.
function unwrapped(text: string): string {
  if (!/[\x80-\xff]/.test(text) || /[^\x00-\xff]/.test(text)) return text;
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(Uint8Array.from(text, (each) => each.charCodeAt(0)));
  } catch {
    return text; // it was text already
  }
}
