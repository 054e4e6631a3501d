import { html } from './dom';
import type { NodeStory } from './node_story';
import type { Player } from './player';
import { readState, type StateText } from './state_text';

const mostParts = 2;
const mostCards = 12;

// What each node is and said last. A click opens all fields of its state.
export class Cards {
  readonly element = html('div', { class: 'cards' });
  private readonly opened = new Set<number>();
  private shown = -1;

  constructor(
    private readonly player: Player,
    private readonly chosen: () => number,
  ) {}

  openAll(): void {
    for (const id of this.player.run.nodes.keys()) this.opened.add(id);
  }

  draw(): void {
    const moment = this.player.moment;
    if (moment === this.shown) return;
    this.shown = moment;
    const nodes = this.player.run.sortedNodes;
    const only = this.chosen();
    const some = only === 0 ? nodes.slice(0, nodes.length > mostCards ? 0 : mostCards) : nodes.filter((node) => node.id === only);
    const more = only === 0 && nodes.length > mostCards;
    this.element.replaceChildren(
      ...some.map((node) => this.card(node, moment)),
      ...(more ? [html('p', { class: 'soft' }, 'Click a node to see its state.')] : []),
    );
  }

  redraw(): void {
    this.shown = -1;
    this.draw();
  }

  private card(node: NodeStory, moment: number): HTMLElement {
    const told = node.told.at(moment);
    const card = html(
      'details',
      { class: `card ${node.looks(moment)}`, open: this.opened.has(node.id) },
      html(
        'summary',
        {},
        html('b', {}, `n${node.id}`),
        node.traitor && html('span', { class: 'fault' }, 'liar'),
        html('span', { class: 'role' }, role(node, moment)),
        html('span', { class: node.told.changedAt(moment) ? 'told fresh' : 'told' }, told),
      ),
      node.alive.at(moment) && state(node, moment),
    );
    card.firstElementChild!.addEventListener('click', () => this.opened.delete(node.id) || this.opened.add(node.id));
    return card;
  }
}

function role(node: NodeStory, moment: number): string {
  if (!node.alive.at(moment)) return node.whyDown.at(moment) === '' ? 'not there yet' : `down: ${node.whyDown.at(moment)}`;
  const { leader, epoch } = node.follows.at(moment);
  if (leader === node.id) return epoch === 0 ? 'leads' : `leads epoch ${epoch}`;
  return leader === 0 ? '' : `follows n${leader}`;
}

function state(node: NodeStory, moment: number): HTMLElement {
  const now = readState(node.state.at(moment));
  const before: StateText = node.state.changedAt(moment) ? readState(node.state.at(moment - 1)) : now;
  const old = new Map(before.values);
  const parts = now.parts.slice(-mostParts);
  return html(
    'div',
    { class: 'state' },
    html('p', { class: now.headline === before.headline ? '' : 'fresh' }, now.headline),
    html(
      'dl',
      {},
      ...now.values.map(([name, value]) =>
        html('div', { class: old.get(name) === value ? '' : 'fresh' }, html('dt', {}, name), html('dd', {}, value)),
      ),
    ),
    ...parts.map((part) => html('p', { class: 'part' }, part)),
    now.parts.length > parts.length && html('p', { class: 'soft' }, `and ${now.parts.length - parts.length} before`),
  );
}
