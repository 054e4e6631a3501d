import { History } from './history';
import { grouped, hue, type Act } from './picture';
import type { Run } from './run';

// One value of a key, or one standing of a member.
export interface Version {
  says: string;
  colour: string;
  holders: History<number>;
  steps: { moment: number; holders: number }[];
}

// All that is told of one key or member, and who holds which version when.
export interface Subject {
  name: string;
  versions: Version[]; // in the order in which they appear
  held: Map<number, History<number>>; // by each node: a place in `versions`, or -1
  tellings: { moment: number; from: number; to: number; version: number }[];
  from: number; // moments
  until: number;
}

const written = 3; // ms: a node tells of news when its disk has them, and no later than this

export function subjectsOf(run: Run, act: Act): Subject[] {
  const all = [...grouped(run.eventsOf(act, 'knows'), (each) => each.is.subject)];
  // That members are alive is no news at the start of a run.
  const eventful = all
    .map(([name, told]) => [name, told.slice(told.findIndex((each) => !/^n\d+ is alive$/.test(each.is.says)) >>> 0)] as const)
    .filter(([, told]) => told.length > 0);
  const arrivals = grouped(run.happenings.filter((each) => each.kind === 'message'), (each) => each.node);
  const subjects = (eventful.length > 0 ? eventful : all).map(([name, told]) => {
    const subject: Subject = { name, versions: [], held: new Map(), tellings: [], from: told[0]!.moment, until: told.at(-1)!.moment };
    const places = new Map<string, number>();
    for (const { node, moment, is } of told) {
      if (!places.has(String(is.version)))
        places.set(String(is.version), subject.versions.push({ says: is.says, colour: colourOf(is.says, places.size), holders: new History(0), steps: [] }) - 1);
      const version = places.get(String(is.version))!;
      if (!learn(subject, node, version, moment)) continue;
      // The teller is the last one that held this version and wrote to the node just before.
      const teller = arrivals.get(node)?.findLast((each) => each.moment <= moment && subject.held.get(each.from!)?.at(each.moment) === version);
      if (teller && run.times[moment]! - run.times[teller.moment]! <= written) subject.tellings.push({ moment, from: teller.from!, to: node, version });
    }
    return subject;
  });
  return subjects.sort((a, b) => a.from - b.from);
}

// A value that is called red must not be drawn in blue.
function colourOf(says: string, place: number): string {
  return says.endsWith(' = red') ? 'var(--bad)' : hue(says.endsWith(' = blue') ? 0 : place);
}

// False if the node held this version already.
function learn(subject: Subject, node: number, version: number, moment: number): boolean {
  if (!subject.held.has(node)) subject.held.set(node, new History(-1));
  const held = subject.held.get(node)!;
  if (held.latest() === version) return false;
  for (const [place, by] of [[held.latest(), -1], [version, 1]] as const) {
    const each = subject.versions[place];
    each?.holders.set(moment, each.holders.latest() + by);
    each?.steps.push({ moment, holders: each.holders.latest() });
  }
  held.set(moment, version);
  return true;
}
