import { html, svg } from './dom';
import type { Message } from './flights';
import { firstAbove } from './history';
import { hue, key, type Picture } from './picture';
import type { Player } from './player';
import { honestValue, quorumOf, type Phase, type Round, type Tally } from './rounds';

const top = 52; // pixels: the first lane
const left = 46;

// One round as the papers draw it: a lane for each replica, a column for each phase, and the votes that each has.
export class Phases implements Picture {
  readonly element: HTMLElement;
  readonly opens: number;
  private readonly title = html('h2');
  private readonly drawing = svg('svg', { class: 'phases', role: 'img', 'aria-label': 'The phases of a round' });
  private readonly marks: { time: number; round: number }[];
  private readonly times: number[];
  private readonly lanes = new Map<number, number>();
  private chosen: { round: number; time: number } | undefined; // by a button, until the time moves
  private shown = '';

  constructor(
    private readonly player: Player,
    private readonly rounds: Round[],
  ) {
    const { run } = player;
    this.marks = rounds.flatMap((each, round) => each.marks.map((time) => ({ time, round }))).sort((a, b) => a.time - b.time);
    this.times = this.marks.map((each) => each.time);
    this.opens = run.momentAt(this.times[0]!);
    const apart = run.nodes.size > 4 ? 32 : 42;
    run.sortedNodes.forEach((node, i) => this.lanes.set(node.id, top + i * apart));
    const signs = key(['pip', 'a vote that the node has'], ['pip open', 'missing for a quorum'], ['tick', 'quorum accepted']);
    if (run.sortedNodes.some((node) => node.traitor))
      signs.append(...key(['pip liar', 'from the liar'], ['false', 'another value than the others got']).children);
    const head = html('div', { class: 'head' }, this.title, this.turn('Previous round', -1), this.turn('Next round', 1));
    this.element = html('div', {}, head, html('div', { class: 'wide' }, this.drawing), signs);
  }

  draw(width: number): void {
    const { run, time, moment } = this.player;
    const round = this.rounds[this.present()]!;
    if (this.shown === `${time} ${width} ${round.title}`) return;
    this.shown = `${time} ${width} ${round.title}`;
    const quorum = quorumOf(run, moment);
    this.title.replaceChildren(round.title, html('span', { class: 'role' }, `a quorum is ${quorum} of ${run.voters.at(moment).length || run.nodes.size}`));
    const room = Math.max(quorum * 9 + 18, 44); // of a tally
    const tallies = round.phases.filter((phase) => phase.tally).length * room;
    const flight = Math.max((width - left - tallies) / round.phases.length, 62);
    const [wide, high] = [left + tallies + flight * round.phases.length, Math.max(...this.lanes.values()) + 20];
    this.drawing.setAttribute('width', String(Math.floor(wide)));
    this.drawing.setAttribute('height', String(high));
    let x = left;
    const columns = round.phases.map((phase) => {
      const column = this.column(phase, x, flight, phase.tally ? room : 0, high);
      x += flight + (phase.tally ? room : 0);
      return column;
    });
    this.drawing.replaceChildren(...[...this.lanes].map(([id, y]) => this.lane(id, y, wide)), ...columns);
  }

  private present(): number {
    if (this.chosen?.time === this.player.time) return this.chosen.round;
    return this.marks[firstAbove(this.times, this.player.time) - 1]?.round ?? 0;
  }

  // Goes to the end of another round, where all of it can be seen.
  private turn(says: string, by: number): HTMLElement {
    const button = html('button', { type: 'button' }, says);
    button.addEventListener('click', () => {
      const whole = this.player.time >= Math.min(this.rounds[this.present()]!.ends, this.player.run.end);
      const round = Math.min(Math.max(this.present() + (by > 0 && !whole ? 0 : by), 0), this.rounds.length - 1);
      this.chosen = { round, time: Math.min(this.rounds[round]!.ends, this.player.run.end) };
      this.player.playing = false;
      this.player.seek(this.chosen.time);
    });
    return button;
  }

  private lane(id: number, y: number, wide: number): SVGElement {
    const node = this.player.run.nodes.get(id)!;
    const { moment } = this.player;
    const role = node.traitor ? 'liar' : !node.alive.at(moment) ? 'down' : node.leads(moment) ? 'leader' : '';
    return svg(
      'g',
      { class: `lane ${node.looks(moment)}` },
      svg('line', { x1: left, x2: wide, y1: y, y2: y }),
      svg('text', { class: 'name', x: 0, y: y + (role ? 0 : 4) }, `n${id}`),
      svg('text', { class: 'small', x: 0, y: y + 12 }, role),
    );
  }

  private column(phase: Phase, x: number, flight: number, room: number, high: number): SVGElement {
    const { run, time } = this.player;
    const usual = honestValue(run, phase.messages);
    const sent = phase.messages.filter((each) => each.sent <= time && each.from !== each.to && this.lanes.has(each.to));
    const middle = x + (flight + room) / 2;
    const column = svg(
      'g',
      { class: 'column', style: `--hue: ${hue(!phase.tally ? 0 : phase.name === 'commit' ? 2 : 1)}` },
      svg('line', { class: 'border', x1: x, x2: x, y1: 2, y2: high }),
      svg('text', { class: 'title', x: middle, y: 14 }, phase.name),
      phase.detail.length * 6 < flight + room && svg('text', { class: 'small detail', x: middle, y: 28 }, phase.detail),
      ...sent.map((each) => this.arrow(each, x + 3, flight - 6, each.claim!.value !== usual)),
    );
    for (const [id, y] of this.lanes) {
      const tally = phase.tally?.(id, time);
      if (tally) column.append(this.tally(id, tally, x + flight, y, room));
    }
    return column;
  }

  private arrow(message: Message, x: number, flight: number, differs: boolean): SVGElement {
    const part = Math.min((this.player.time - message.sent) / (message.arrives - message.sent), 1) * (message.lost ? 0.5 : 1);
    const [from, to] = [this.lanes.get(message.from)!, this.lanes.get(message.to)!];
    const [endX, endY] = [x + flight * part, from + (to - from) * part];
    const angle = (Math.atan2(to - from, flight) * 180) / Math.PI;
    return svg(
      'g',
      { class: `said${this.player.run.lies(message.from) ? ' liar' : ''}${differs ? ' differs' : ''}` },
      svg('title', {}, `n${message.from} to n${message.to}: ${message.text}${message.lost ? ' (lost)' : ''}`),
      svg('line', { x1: x, y1: from, x2: endX, y2: endY }),
      svg('path', { d: message.lost ? 'M-3,-3 L3,3 M-3,3 L3,-3' : 'M0,0 L-7,-2.5 L-7,2.5 Z', transform: `translate(${endX} ${endY}) rotate(${angle})` }),
    );
  }

  private tally(id: number, { voters, accepted }: Tally, x: number, y: number, room: number): SVGElement {
    const { run, moment } = this.player;
    const quorum = quorumOf(run, moment);
    const pips = Array.from({ length: quorum }, (_, i) => {
      const voter = voters[i];
      return svg('circle', { class: `pip${voter === undefined ? ' open' : run.lies(voter) ? ' liar' : ''}`, cx: 8 + i * 9, cy: 0, r: 3.2 });
    });
    return svg(
      'g',
      { class: accepted ? 'tally accepted' : 'tally', transform: `translate(${x} ${y})`, 'data-node': id, 'data-votes': voters.length },
      svg('title', {}, `n${id} has the votes of ${voters.map((each) => `n${each}`).join(', ') || 'nobody'}`),
      svg('rect', { x: 0, y: -9, width: room - 2, height: 18, rx: 9 }),
      ...pips,
      accepted && svg('path', { class: 'tick', d: 'M0,0 l3,3 l5,-7', transform: `translate(${quorum * 9 + 4} 0)` }),
    );
  }
}
