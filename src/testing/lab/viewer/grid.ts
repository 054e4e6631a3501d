import { html } from './dom';
import type { Line } from './log_story';
import type { NodeStory } from './node_story';
import { hue, key, type Act, type Picture } from './picture';
import type { Player } from './player';
import { readState } from './state_text';
import { Timers } from './timers';

const cell = 54; // pixels, at least

// The logs side by side: a row for each node, a column for each index, a colour for each term.
export class Grid implements Picture {
  readonly element: HTMLElement;
  private readonly table = html('table', { class: 'grid', 'aria-label': 'The logs' });
  private readonly timers: Timers;
  private readonly bars = new Map<number, HTMLElement>();
  private readonly epochs: number[];
  private readonly longest: number;
  private readonly word: string; // the protocol's own for an epoch
  private shown = '';

  constructor(
    private readonly player: Player,
    act: Act,
  ) {
    const { run } = player;
    this.timers = new Timers(run, act);
    this.epochs = [...new Set(run.eventsOf(act, 'append').map((each) => each.epoch))].sort((a, b) => a - b);
    this.longest = run.eventsOf(act, 'append').reduce((most, each) => Math.max(most, each.index), 0);
    this.word = /\b(term|view)=/.exec(run.eventsOf(act, 'state')[0]?.says ?? '')?.[1] ?? 'epoch';
    const signs = key(['entry applied', 'committed and applied'], ['entry durable', 'on disk'], ['entry writing', 'not yet on disk']);
    if (this.epochs.some((each) => each !== 0)) signs.append(html('span', {}, `colour and small number: the ${this.word}`));
    const timed = run.eventsOf(act, 'timer', 'countdown').length > 0;
    if (timed) signs.append(html('span', {}, html('i', { class: 'running' }), 'next timer; a follower that heard its leader only sets it again'));
    this.element = html('div', { class: timed ? 'logs timed' : 'logs' }, this.table, signs);
  }

  draw(width: number): void {
    const { run, moment, time } = this.player;
    if (this.shown !== `${moment} ${width}`) this.fill(width);
    this.shown = `${moment} ${width}`;
    for (const [id, bar] of this.bars) {
      const timer = run.nodes.get(id)!.alive.at(moment) ? this.timers.at(id, moment, time) : undefined;
      bar.style.setProperty('--left', `${timer ? Math.min(100, (100 * timer.left) / timer.whole) : 0}%`);
      bar.textContent = !timer ? '' : timer.left === 0 ? 'due' : `${Math.ceil(timer.left)} ms`;
      bar.classList.toggle('ended', timer?.left === 0);
    }
  }

  private fill(width: number): void {
    const { run, moment } = this.player;
    const nodes = run.sortedNodes;
    const columns = Math.max(3, Math.min(Math.floor((width - (width < 560 ? 110 : 290)) / cell), 10, Math.max(this.longest, 6)));
    const last = Math.max(columns, ...nodes.map((node) => node.log.span(moment).last));
    const indexes = Array.from({ length: columns }, (_, i) => last - columns + 1 + i);
    this.table.replaceChildren(
      html('tr', {}, html('th', { class: 'who' }, 'index'), ...indexes.map((index) => html('th', { scope: 'col' }, String(index)))),
      ...nodes.map((node) => this.row(node, indexes, moment)),
    );
  }

  private row(node: NodeStory, indexes: number[], moment: number): HTMLElement {
    const bar = html('span', { class: 'timer' });
    this.bars.set(node.id, bar);
    const { first, last } = node.log.span(moment);
    const cells = indexes.map((index, i) => {
      const line = node.log.line(moment, index);
      if (line) return this.entry(line);
      if (index < first) return html('td', { class: 'gone' }, this.player.run.live ? 'earlier' : 'snapshot');
      return html('td', { class: 'empty' }, i === 0 && index > 1 && last < index && `ends at ${last}`);
    });
    const who = html('div', {}, html('b', {}, `n${node.id}`), html('span', { class: 'role' }, this.standing(node, moment)), bar);
    return html('tr', { class: node.looks(moment), 'data-node': node.id }, html('th', { scope: 'row', class: 'who' }, who), ...cells);
  }

  private standing(node: NodeStory, moment: number): string {
    if (!node.alive.at(moment)) return 'down';
    if (node.traitor) return 'liar';
    const { headline, values } = readState(node.state.at(moment));
    const { leader, epoch } = node.follows.at(moment);
    const role = /^[a-z_-]+$/.test(headline) ? headline.replace('_', '-') : leader === node.id ? 'leader' : leader !== 0 ? 'follower' : '';
    const number = new Map(values).get(this.word) ?? (epoch || undefined);
    return [role, number !== undefined && `${this.word} ${number}`].filter(Boolean).join(', ');
  }

  private entry(line: Line): HTMLElement {
    const kept = line.applied ? 'applied' : line.durable ? 'durable' : 'writing';
    return html(
      'td',
      {
        class: `entry ${kept}${line.fresh ? ' new' : ''}`,
        style: `--hue: ${hue(Math.max(0, this.epochs.indexOf(line.epoch)))}`,
        title: `index ${line.index}, ${this.word} ${line.epoch}: ${line.says}`,
      },
      html('small', {}, line.epoch === 0 ? '' : String(line.epoch)),
      html('span', {}, line.says.replace(/^command /, 'cmd ')),
    );
  }
}
