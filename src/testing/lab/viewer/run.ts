import { typeOf } from './colours';
import type { Entry, FilmEvent } from './film';
import { hasFields, inShort } from './happening_text';
import { firstAbove, History } from './history';
import { Flights, type Message } from './flights';
import { NodeStory } from './node_story';
import type { Act } from './picture';

export type Kind = 'message' | 'lost' | 'ask' | 'answer' | 'node' | 'woken' | 'leader' | 'fault' | 'phase' | 'failure';

// A line in the list of all that happened.
export interface Happening {
  moment: number;
  kind: Kind;
  node: number; // 0: none in particular
  from?: number; // of a message
  client?: number;
  says: string;
}

export interface Fault {
  from: number;
  until: number;
  says: string;
}

// A run, ready to be shown at any of its moments: all that happened at one instant is one moment.
export class Run {
  title = 'A run';
  repeat = ''; // the command that shows it again
  readonly times: number[] = []; // of the moments, in ms
  readonly nodes = new Map<number, NodeStory>();
  readonly happenings: Happening[] = [];
  readonly faults: Fault[] = [];
  readonly cut = new History<readonly [number, number][]>([]);
  readonly chapter = new History('');
  readonly messages: Message[] = [];
  readonly flights: Flights;
  readonly voters = new History<readonly number[]>([]);
  readonly acts: Act[] = [{ from: 0, until: Infinity }];
  readonly sortedNodes: readonly NodeStory[];
  failure: Happening | undefined;
  unmet = false; // the failure is an expectation of a scenario
  live = false; // a recording, which begins in the midst of the logs
  directed = false; // step by step, by a scenario
  private readonly events: (FilmEvent & { moment: number })[] = [];

  constructor(film: readonly FilmEvent[]) {
    let now = -1;
    for (const event of film) {
      if (event.t > now) this.times.push(event.t / 1e6);
      now = Math.max(now, event.t);
      this.take(event, this.times.length - 1);
      this.events.push(Object.assign(event, { moment: this.times.length - 1 }));
    }
    this.sortedNodes = [...this.nodes.values()].sort((a, b) => a.id - b.id);
    for (const fault of this.faults) fault.until = Math.min(fault.until, this.end);
    this.flights = new Flights(this.messages);
  }

  get end(): number {
    return this.times[this.times.length - 1] ?? 0;
  }

  // Too many nodes for a ring.
  get crowded(): boolean {
    return this.nodes.size > 20;
  }

  lies(node: number): boolean {
    return this.nodes.get(node)?.traitor ?? false;
  }

  eventsOf<K extends FilmEvent['event']>(act: Act, ...kinds: K[]): (FilmEvent & { event: K; moment: number })[] {
    const wanted = new Set<string>(kinds);
    return this.events.filter(
      (each): each is FilmEvent & { event: K; moment: number } => wanted.has(each.event) && each.moment >= act.from && each.moment < act.until,
    );
  }

  momentAt(time: number): number {
    return Math.max(0, firstAbove(this.times, time) - 1);
  }

  // The place in `happenings` of the first behind this moment.
  private behind(moment: number): number {
    let low = 0;
    let high = this.happenings.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (this.happenings[middle]!.moment > moment) high = middle;
      else low = middle + 1;
    }
    return low;
  }

  happeningsAt(moment: number): Happening[] {
    return this.happenings.slice(this.behind(moment - 1), this.behind(moment));
  }

  private node(id: number): NodeStory {
    let story = this.nodes.get(id);
    if (!story) this.nodes.set(id, (story = new NodeStory(id)));
    return story;
  }

  private tell(moment: number, kind: Kind, node: number, says: string, from?: number): void {
    this.happenings.push({ moment, kind, node, says, ...(from === undefined ? {} : { from }) });
  }

  private take(event: FilmEvent, moment: number): void {
    switch (event.event) {
      case 'run':
        this.title = event.title;
        this.repeat = event.repeat;
        this.live = event.live ?? false;
        return;
      case 'send':
        return this.send(moment, event);
      case 'deliver':
        return this.tell(moment, 'message', event.node, event.says, event.from);
      case 'state':
        if (/^(lies, |to some )/.test(event.says)) this.node(event.node).traitor = true; // where no line of its own tells that
        this.acceptAhead(moment, this.node(event.node), event.says);
        this.node(event.node).log.applied.set(moment, event.applied || appliedIn(event.says));
        return this.node(event.node).state.set(moment, event.says);
      case 'append':
        return this.node(event.node).log.append(moment, event);
      case 'truncate':
        return this.node(event.node).log.truncate(moment, event.from);
      case 'forget':
        return this.node(event.node).log.forget(moment, event.upto);
      case 'written':
        return this.node(event.node).log.written(event.ticket);
      case 'durable':
        return this.node(event.node).log.synced(moment, event.ticket);
      case 'start':
        return this.start(moment, event);
      case 'down':
        this.node(event.node).alive.set(moment, false);
        this.node(event.node).whyDown.set(moment, event.says);
        return this.tell(moment, 'node', event.node, `goes down: ${event.says}`);
      case 'leader':
        return this.lead(moment, event);
      case 'links':
        return this.cut.set(moment, event.cut);
      case 'note':
        return this.note(moment, this.node(event.node), event.says);
      case 'remark':
        return this.tell(moment, 'node', event.node, event.says);
      case 'ask':
      case 'answer':
        this.happenings.push({ moment, kind: event.event, node: event.node, client: event.client, says: event.says });
        return;
      case 'fault':
        this.faults.push({ from: this.times[moment]!, until: Infinity, says: event.says });
        return this.tell(moment, 'fault', 0, withoutTimes(event.says));
      case 'heal':
        return this.heal(moment, event.says);
      case 'phase':
        return this.tell(moment, 'phase', 0, event.says);
      case 'chapter':
        this.chapter.set(moment, event.says);
        return this.tell(moment, 'phase', 0, event.says);
      case 'knows':
        return this.learn(moment, this.node(event.node), event.is.says);
      case 'stage':
        return this.stage(moment);
      case 'traitor':
        this.node(event.node).traitor = true;
        return;
      case 'voters':
        return this.lies(event.node) ? undefined : this.voters.set(moment, event.is);
      case 'countdown':
        this.directed = true;
        return;
      case 'timer':
        return this.directed ? this.tell(moment, 'woken', event.node, 'is woken by its timer') : undefined;
      case 'unmet':
      case 'failure':
        this.unmet = event.event === 'unmet';
        this.tell(moment, 'failure', 0, event.says);
        this.failure = this.happenings[this.happenings.length - 1];
    }
  }

  // Multi-Paxos accepts values behind a gap. Its state counts them, and the message that just came names them.
  private acceptAhead(moment: number, node: NodeStory, state: string): void {
    const count = (text: string): number => Number(/behind-a-gap=(\d+)/.exec(text)?.[1] ?? 0);
    const { ahead } = node.log;
    if (count(state) === 0 && ahead.latest().length > 0) return ahead.set(moment, []);
    if (count(state) <= count(node.state.latest())) return;
    const came = this.happenings.findLast((each) => each.kind === 'message' && each.node === node.id)?.says ?? '';
    ahead.set(moment, [...ahead.latest(), ...entriesIn(came)]);
  }

  private note(moment: number, node: NodeStory, says: string): void {
    if (says.startsWith('MembershipChanged ')) return; // the members of a log that stands by itself never change
    if (/^leads( epoch \d+)?$/.test(says)) return node.told.set(moment, ''); // an event of its own tells that
    if (says.startsWith('Committed ')) for (const entry of entriesIn(says)) node.log.commands.set(entry.index, entry);
    this.tell(moment, 'node', node.id, says);
    node.told.set(moment, inShort(this.happenings.at(-1)!));
  }

  // Puts in words the fields that the node has just told.
  private learn(moment: number, node: NodeStory, news: string): void {
    const told = this.happenings.at(-1);
    if (told?.moment !== moment || told.node !== node.id || told.kind !== 'node' || !hasFields(told)) return;
    told.says = `learns that ${news}`;
    node.told.set(moment, told.says);
  }

  private stage(moment: number): void {
    if (this.nodes.size === 0) return;
    this.acts.at(-1)!.until = moment;
    this.acts.push({ from: moment, until: Infinity });
    for (const node of this.nodes.values()) {
      node.alive.set(moment, false);
      node.told.set(moment, '');
    }
  }

  private send(moment: number, event: FilmEvent & { event: 'send' }): void {
    const sent = this.times[moment]!;
    const type = typeOf(event.says);
    const common = { from: event.node, to: event.to, type, text: event.says, sent, claim: event.claim ?? undefined };
    for (const arrives of event.arrives) this.messages.push({ ...common, arrives: arrives / 1e6, lost: false });
    if (event.arrives.length !== 0) return;
    this.messages.push({ ...common, arrives: sent + 1, lost: true });
    this.tell(moment, 'lost', event.to, event.says, event.node);
  }

  private start(moment: number, event: FilmEvent & { event: 'start' }): void {
    const node = this.node(event.node);
    const again = node.whyDown.latest() !== '';
    node.alive.set(moment, true);
    node.follows.set(moment, { leader: 0, epoch: 0 });
    if (event.last !== undefined) node.log.restart(moment, event.first ?? 1, event.last);
    if (again) this.tell(moment, 'node', event.node, 'starts again');
  }

  private lead(moment: number, event: FilmEvent & { event: 'leader' }): void {
    this.node(event.node).follows.set(moment, { leader: event.leader, epoch: event.epoch });
    const epoch = event.epoch === 0 ? '' : ` in epoch ${event.epoch}`;
    if (event.leader === event.node) this.tell(moment, 'leader', event.node, `leads${epoch}`);
  }

  private heal(moment: number, says: string): void {
    const ended = this.faults.find((fault) => fault.until === Infinity && fault.says.startsWith(says));
    if (ended) ended.until = this.times[moment]!;
    this.tell(moment, 'fault', 0, `over: ${withoutTimes(says)}`);
  }
}

// "Accept values=[1.2:b 1.3:c]" has two.
function entriesIn(text: string): Entry[] {
  const found = (/ (?:values|entries)=\[(.*)\]/.exec(text)?.[1] ?? '').matchAll(/(\d+)\.(\d+):(.*?)(?= \d+\.\d+:|$)/g);
  return [...found].map(([, epoch, index, says]) => ({ epoch: Number(epoch), index: Number(index), says: says! }));
}

// Some tell it only in their words.
function appliedIn(state: string): number {
  return Number(/(?:\bapplied|\bexecuted|^decided)[= ](\d+)/.exec(state)?.[1] ?? 0);
}

// "loss from 3.1 ms to 4.7 ms, 9 %": when it is, the timeline shows.
function withoutTimes(fault: string): string {
  return fault.replace(/ from [\d.]+ ms to [\d.]+ ms/, '').replaceAll('_', ' ');
}
