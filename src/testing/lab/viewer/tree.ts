import type { Block, Blocks } from './blocks';
import { html, svg } from './dom';
import { grouped, key, type Picture } from './picture';
import type { Player } from './player';

const [apart, wide, high, top, lane] = [54, 38, 26, 58, 72]; // pixels

// The tree of blocks: forks, what attackers keep secret, whose chain ends where, and the line of finality.
export class Tree implements Picture {
  readonly element: HTMLElement;
  readonly pace: number;
  readonly opens: number;
  private readonly title = html('h2');
  private readonly drawing = svg('svg', { class: 'tree', role: 'img', 'aria-label': 'The tree of blocks' });
  private readonly window = html('div', { class: 'wide' }, this.drawing);
  private readonly chosen = html('p', { class: 'soft chosen' }, 'Click a block to see what it holds.');
  private shown = '';

  constructor(
    private readonly player: Player,
    private readonly blocks: Blocks,
  ) {
    this.pace = player.run.end / 60;
    this.opens = blocks.all.values().next().value?.made ?? 0;
    const signs = key(['box', 'block, with its producer'], ['box final', 'final'], ['box stale', 'on no honest chain']);
    if (player.run.sortedNodes.some((node) => node.traitor))
      signs.append(...key(['box liar', 'by an attacker'], ['box liar secret', 'secret'], ['box undone', 'was final, and is undone']).children);
    signs.append(html('span', {}, 'below a block: the nodes whose chain ends there'));
    this.element = html('div', {}, this.title, this.window, signs, this.chosen);
  }

  draw(width: number): void {
    const { run, moment } = this.player;
    const there = [...this.blocks.all.values()].filter((block) => block.made <= moment);
    const chains = this.blocks.chains(moment);
    const looks = there.map((block) => this.looks(block, chains));
    const heads = grouped([...this.blocks.heads.keys()].sort((a, b) => a - b), (node) => this.blocks.heads.get(node)!.at(moment));
    const final = Math.max(0, ...[...this.blocks.finalHeight.values()].map((each) => each.at(moment)));
    const attackers = run.sortedNodes.filter((node) => node.traitor).map(({ id }) => `n${id}${(this.blocks.slashed.get(id) ?? Infinity) <= moment ? ' (slashed)' : ''}`);
    const all = [width, looks, final, attackers, [...heads].map(([block, nodes]) => [block?.id, nodes])].join(' ');
    if (all === this.shown) return;
    this.shown = all;
    this.title.replaceChildren('The tree of blocks', html('span', { class: 'fault' }, attackers.length > 0 && `attackers: ${attackers.join(', ')}`));
    const tallest = Math.max(0, ...there.map((block) => block.height));
    const bottom = top + this.blocks.lanes * lane - 22;
    this.drawing.setAttribute('width', String(Math.max(width, x(tallest) + apart / 2 + 2)));
    this.drawing.setAttribute('height', String(bottom));
    this.drawing.replaceChildren(
      ...Array.from({ length: tallest + 1 }, (_, height) => svg('text', { class: 'small middle', x: x(height), y: 26 }, String(height))),
      ...there.map((block) => this.edge(block)),
      svg('g', { class: 'block final', transform: `translate(${x(0)} ${top})` }, box(), svg('text', { y: 4 }, 'start')),
      svg(
        'g',
        { class: 'finality', transform: `translate(${x(final) + apart / 2} 0)`, 'data-height': final },
        svg('line', { y1: 2, y2: bottom }),
        svg('text', { class: 'end', x: -5, y: 11 }, 'final'),
      ),
      ...there.map((block, i) => this.block(block, looks[i]!, heads.get(block) ?? [])),
    );
    const undone = there.find((_block, i) => looks[i]!.startsWith('undone'));
    this.window.scrollLeft = undone ? x(undone.height - 1) - apart : this.window.scrollWidth;
  }

  private looks(block: Block, chains: Map<number, Set<Block>>): string {
    const { run, moment } = this.player;
    const by = run.lies(block.producer) ? ' liar' : '';
    if (block.shown > moment && this.blocks.keptSecret(block)) return `secret${by}`;
    const finalAt = [...block.final].filter(([, since]) => since <= moment).map(([node]) => node);
    if (finalAt.some((node) => !chains.get(node)?.has(block))) return `undone${by}`;
    if (finalAt.length > 0) return `final${by}`;
    return `${[...chains.values()].some((chain) => chain.has(block)) ? '' : 'stale'}${by}`;
  }

  private edge(block: Block): SVGElement {
    const [from, to] = [x(block.height - 1) + wide / 2, x(block.height) - wide / 2];
    const [above, below] = [y(this.blocks.all.get(block.parent)?.lane ?? 0), y(block.lane)];
    return svg('path', { class: 'edge', d: `M${from},${above} C${to},${above} ${from},${below} ${to},${below}` });
  }

  private block(block: Block, looks: string, ends: number[]): SVGElement {
    const payments = block.payments.map(([coin, to]) => `${coin} → ${to}`).join(', ') || 'no payment';
    const says = `Block ${block.id} at height ${block.height}, by n${block.producer}: ${payments}`;
    const rows = ends.length > 6 ? [`${ends.length} nodes`] : [ends.slice(0, 3), ends.slice(3)].map((some) => some.map((node) => `n${node}`).join(' '));
    const drawn = svg(
      'g',
      { class: `block ${looks}`, transform: `translate(${x(block.height)} ${y(block.lane)})` },
      svg('title', {}, says),
      box(),
      svg('text', { y: 4 }, `n${block.producer}`),
      block.pays !== '' && svg('text', { class: 'small pays', y: -high / 2 - 4 }, `$ ${block.pays}`),
      ...rows.map((row, i) => svg('text', { class: 'small ends', y: high / 2 + 12 + i * 11 }, row)),
    );
    drawn.addEventListener('click', () => (this.chosen.textContent = says));
    return drawn;
  }
}

function x(height: number): number {
  return wide / 2 + 6 + height * apart;
}

function y(number: number): number {
  return top + number * lane;
}

function box(): SVGElement {
  return svg('rect', { x: -wide / 2, y: -high / 2, width: wide, height: high, rx: 4 });
}
