import type { Message } from './flights';
import { grouped, type Act } from './picture';
import type { Run } from './run';

export interface Phase {
  name: string;
  detail: string;
  messages: Message[];
  tally?: (node: number, time: number) => Tally | undefined; // of a phase of votes
}

export interface Tally {
  voters: number[];
  accepted: boolean; // the node took them for a quorum: forged votes are counted, but not accepted
}

// The phases that decide one thing: a slot, a block, or the next leader.
export interface Round {
  title: string;
  phases: Phase[];
  ends: number; // ms
  marks: number[]; // when something new happens in it
}

type Outline = Pick<Round, 'title' | 'phases'>;

export function quorumOf(run: Run, moment: number): number {
  const voters = run.voters.at(moment).length || run.nodes.size;
  return voters - Math.floor((voters - 1) / 3);
}

// In the order in which they begin. None unless the act is of a log among nodes that may lie.
export function roundsOf(run: Run, act: Act): Round[] {
  const [from, until] = [run.times[act.from] ?? 0, run.times[act.until] ?? Infinity];
  const reader = new Reader(run, run.messages.filter((each) => each.claim && each.sent >= from && each.sent < until));
  const taken = new Set<string>(); // rounds of a chain overlap: a message is news in the oldest one
  const rounds = reader.outlines().map((outline) => {
    const firsts = new Map<string, Message>();
    for (const { messages, tally } of outline.phases) {
      // What is said again or passed on is no news, and neither is the vote of a liar.
      for (const each of messages) {
        const name = `${each.type} ${each.claim!.view} ${each.claim!.slot} ${each.from} ${each.to}`;
        if (!firsts.has(name) && (tally ? !run.lies(each.from) : each.from === messages[0]!.from)) firsts.set(name, each);
      }
    }
    const marks = [...firsts].filter(([name]) => !taken.has(name)).map(([, each]) => each.sent);
    for (const name of firsts.keys()) taken.add(name);
    return { ...outline, marks: marks.sort((a, b) => a - b), ends: Math.max(...[...firsts.values()].map((each) => each.arrives)) };
  });
  return rounds.filter((round) => round.marks.length > 0).sort((a, b) => a.marks[0]! - b.marks[0]!);
}

class Reader {
  private readonly groups: Map<string, Message[]>;

  constructor(
    private readonly run: Run,
    private readonly all: Message[],
  ) {
    this.groups = grouped(all, (each) => `${each.type} ${each.claim!.view} ${each.claim!.slot ?? 0}`);
  }

  outlines(): Outline[] {
    const slots = grouped(this.typed('PrePrepare', 'Prepare'), (each) => `${each.claim!.view} ${each.claim!.slot}`);
    const changes = this.views('ViewChange').filter((view) => this.of('ViewChange', view).some((each) => !this.run.lies(each.from)));
    const filled = this.typed('Proposal').filter((each) => each.claim!.requests);
    const blocks = [...new Set(filled.map((each) => each.claim!.view))].sort((a, b) => a - b);
    return [
      ...[...slots.values()].map(([first]) => this.slot(first!.claim!.view, first!.claim!.slot ?? 0)),
      ...changes.map((view) => this.viewChange(view)),
      ...(slots.size === 0 && changes.length === 0 ? this.views('NewView') : []).map((view) => this.newLeader(view)),
      ...blocks.map((view) => this.block(view)),
    ];
  }

  private typed(...types: string[]): Message[] {
    return this.all.filter((each) => types.includes(each.type));
  }

  private views(type: string): number[] {
    return [...new Set(this.typed(type).map((each) => each.claim!.view))];
  }

  private of(type: string, view: number, slot = 0): Message[] {
    return this.groups.get(`${type} ${view} ${slot}`) ?? [];
  }

  private slot(view: number, slot: number): Outline {
    const proposals = this.of('PrePrepare', view, slot);
    const prepares = this.of('Prepare', view, slot);
    const commits = this.of('Commit', view, slot);
    const primary = proposals[0]?.from;
    const prepared = (node: number, time: number): Tally => {
      const voters = this.voters(prepares, node, time);
      // The primary's vote stands in its pre-prepare. A replica that accepts that one votes, too.
      const proposed = voters.includes(node) || (node === primary && hasSent(proposals, node, time));
      if (primary !== undefined && proposed && !voters.includes(primary)) voters.unshift(primary);
      return { voters, accepted: hasSent(commits, node, time) };
    };
    const committed = (node: number, time: number): Tally => {
      const voters = this.voters(commits, node, time);
      return { voters, accepted: voters.includes(node) && this.enough(voters, time) };
    };
    return {
      title: `Slot ${slot} in view ${view}${prepares.some((each) => !this.run.lies(each.from)) ? '' : ': no honest replica accepts it'}`,
      phases: [
        { name: 'pre-prepare', detail: proposals.length > 0 ? 'the primary proposes' : 'the new-view stands for it', messages: proposals },
        { name: 'prepare', detail: 'all vote', messages: prepares, tally: prepared },
        { name: 'commit', detail: 'who saw a quorum says so', messages: commits, tally: committed },
      ],
    };
  }

  private viewChange(view: number): Outline {
    const changes = this.of('ViewChange', view);
    const tally = (node: number, time: number): Tally => {
      const voters = this.voters(changes, node, time);
      return { voters, accepted: this.enough(voters, time) };
    };
    return {
      title: `Change to view ${view}`,
      phases: [
        { name: 'view-change', detail: 'who gives up the primary says so', messages: changes, tally },
        { name: 'new-view', detail: 'the next primary shows a quorum', messages: this.of('NewView', view) },
      ],
    };
  }

  private newLeader(view: number): Outline {
    const wishes = this.of('NewView', view);
    const proposals = this.of('Proposal', view);
    const tally = (node: number, time: number): Tally | undefined => {
      if (!wishes.some((each) => each.to === node)) return undefined;
      const voters = this.voters(wishes, node, time);
      const accepted = hasSent(proposals, node, time);
      // Its own wish is no message. It shows when the node proposes with fewer than a quorum of the others.
      if (accepted && !voters.includes(node) && !this.enough(voters, time)) voters.push(node);
      return { voters, accepted };
    };
    return {
      title: `Change of leader, to view ${view}`,
      phases: [
        { name: 'new-view', detail: 'who gives up tells the next leader', messages: wishes, tally },
        { name: 'prepare', detail: 'the next leader proposes', messages: proposals },
      ],
    };
  }

  // In a chain the next three views are the further phases of a block.
  private block(view: number): Outline {
    const phases = ['prepare', 'pre-commit', 'commit', 'decide'].flatMap((name, i): Phase[] => {
      const proposal = { name, detail: `view ${view + i}`, messages: this.of('Proposal', view + i) };
      return i === 3 ? [proposal] : [proposal, this.votes(view + i)];
    });
    return { title: `Block of view ${view}`, phases };
  }

  private votes(view: number): Phase {
    const messages = this.of('Vote', view);
    const tally = (node: number, time: number): Tally | undefined => {
      if (!messages.some((each) => each.to === node)) return undefined;
      const voters = this.voters(messages, node, time);
      const state = this.run.nodes.get(node)!.state.at(this.run.momentAt(time));
      const reached = (name: string): boolean => Number(new RegExp(`\\b${name}=(\\d+)`).exec(state)?.[1] ?? 0) >= view;
      if (reached('voted') && !voters.includes(node)) voters.unshift(node); // its own vote is no message
      return { voters, accepted: reached('highest') && this.enough(voters, time) };
    };
    return { name: 'vote', detail: '', messages, tally };
  }

  private enough(voters: number[], time: number): boolean {
    return voters.length >= quorumOf(this.run, this.run.momentAt(time));
  }

  // Whose votes a node has, in the order of their arrival. Only votes for one value count together.
  private voters(messages: Message[], node: number, time: number): number[] {
    const value = messages.find((each) => each.from === node)?.claim!.value ?? honestValue(this.run, messages);
    const story = this.run.nodes.get(node)!;
    const when = (each: Message): number => (each.from === node ? each.sent : each.arrives);
    const got = (each: Message): boolean => each.to === node && !each.lost && story.alive.at(this.run.momentAt(each.arrives));
    const had = messages.filter((each) => (each.from === node || got(each)) && when(each) <= time && each.claim!.value === value);
    return [...new Set(had.sort((a, b) => when(a) - when(b)).map((each) => each.from))];
  }
}

function hasSent(messages: Message[], node: number, time: number): boolean {
  return messages.some((each) => each.from === node && each.sent <= time);
}

// What most honest senders stand for; where only liars speak, what they say most often.
export function honestValue(run: Run, messages: Message[]): string | undefined {
  const honest = messages.filter((each) => !run.lies(each.from));
  const groups = [...grouped(honest.length > 0 ? honest : messages, (each) => each.claim!.value)];
  return groups.sort((a, b) => b[1].length - a[1].length)[0]?.[0];
}
