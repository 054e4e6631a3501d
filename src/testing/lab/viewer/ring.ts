import { isReply, stem, type Colours } from './colours';
import { svg } from './dom';
import { isShown } from './happening_text';
import type { Dye } from './picture';
import type { Player } from './player';
import type { Message } from './flights';

const size = 400;
const middle = size / 2;
const golden = Math.PI * (3 - Math.sqrt(5)); // the angle that spreads the seeds of a sunflower evenly

interface Spot {
  x: number;
  y: number;
}

// The nodes in a circle, or a crowd of them in a disc; the messages between them, and the links that carry nothing.
export class Ring {
  readonly element: SVGSVGElement;
  private readonly spots = new Map<number, Spot>();
  private readonly bodies = new Map<number, SVGGElement>();
  private readonly links = svg('g');
  private readonly arrows = svg('g');
  private readonly dots = svg('g');
  private readonly radius: number; // of a node
  private dye: Dye | undefined;

  constructor(
    private readonly player: Player,
    private readonly colours: Colours,
    private readonly hidden: ReadonlySet<string>,
    choose: (node: number) => void,
  ) {
    const ids = [...player.run.nodes.keys()].sort((a, b) => a - b);
    const { crowded } = player.run;
    this.radius = crowded ? Math.min(16, 115 / Math.sqrt(ids.length)) : Math.min(38, 420 / Math.max(ids.length, 1));
    const around = middle - this.radius - 12;
    const nodes = svg('g');
    ids.forEach((id, i) => {
      const angle = (crowded ? golden * i : (2 * Math.PI * i) / ids.length) - Math.PI / 2;
      const far = crowded ? around * Math.sqrt((i + 0.5) / ids.length) : around;
      const spot = { x: middle + far * Math.cos(angle), y: middle + far * Math.sin(angle) };
      this.spots.set(id, spot);
      const body = this.body(id, spot);
      body.addEventListener('click', () => choose(id));
      this.bodies.set(id, body);
      nodes.append(body);
    });
    this.element = svg('svg', { viewBox: `0 0 ${size} ${size}`, role: 'img', 'aria-label': 'The nodes and their messages' });
    this.element.append(this.mesh(ids), this.links, this.arrows, nodes, this.dots);
  }

  draw(dye: Dye | undefined): void {
    this.dye = dye;
    this.settle(this.player.moment);
    this.fly(this.player.run.flights.at(this.player.time).filter((message) => !this.hidden.has(stem(message.type))));
  }

  redraw(): void {
    this.draw(this.dye);
  }

  // All links, where there are few.
  private mesh(ids: readonly number[]): SVGGElement {
    const lines = ids.flatMap((a) => ids.filter((b) => a < b).map((b) => this.line(a, b, { class: 'link' })));
    return svg('g', {}, ...(ids.length <= 9 ? lines : []));
  }

  private body(id: number, { x, y }: Spot): SVGGElement {
    const r = this.radius;
    return svg(
      'g',
      { class: 'node', transform: `translate(${x} ${y})` },
      svg('title'),
      svg('circle', { r }),
      svg('text', { class: 'name', y: r > 20 ? r * 0.12 : r * 0.32, 'font-size': r * (r > 20 ? 0.58 : 0.85) }, r > 20 ? `n${id}` : String(id)),
      svg('text', { class: 'epoch', y: r * 0.58, 'font-size': r * 0.4 }),
    );
  }

  // What holds until the next moment.
  private settle(moment: number): void {
    const run = this.player.run;
    const happening = run.happeningsAt(moment).filter((each) => isShown(each, this.hidden));
    const busy = new Set(happening.map((each) => each.node));
    for (const [id, body] of this.bodies) {
      const node = run.nodes.get(id)!;
      const alive = node.alive.at(moment);
      const leads = node.leads(moment);
      const colour = this.dye?.colour(id, moment);
      body.setAttribute('class', ['node', node.looks(moment), busy.has(id) ? 'busy' : '', colour ? 'knows' : ''].join(' '));
      body.style.setProperty('--hue', colour ?? '');
      body.querySelector('title')!.textContent = `n${id}: ${alive ? node.state.at(moment) || 'up' : `down (${node.whyDown.at(moment) || 'not there yet'})`}`;
      body.querySelector('.epoch')!.textContent = this.radius <= 20 ? '' : !alive ? 'down' : node.traitor ? 'liar' : leads ? 'leads' : '';
    }
    const cut = run.crowded ? [] : run.cut.at(moment); // a crowd has too many links; the timeline shows its partitions
    this.links.replaceChildren(
      ...(this.dye?.paths(moment) ?? []).map(([from, to]) => this.line(from, to, { class: 'telling' })),
      ...cut.map(([from, to]) => this.line(from, to, { class: 'cut' })),
    );
    this.arrows.replaceChildren(
      ...happening
        .filter((each) => each.from !== undefined && each.from !== each.node)
        .map((each) => {
          const stroke = this.colours.of(each.says);
          return this.arrow(each.from!, each.node, { class: each.kind === 'lost' ? 'arrow lost' : 'arrow', stroke });
        }),
    );
  }

  // From the rim of one node to that of the other.
  private way(from: number, to: number): { a: Spot; b: Spot; dx: number; dy: number } {
    const a = this.spot(from);
    const b = this.spot(to);
    const length = Math.hypot(b.x - a.x, b.y - a.y) || 1;
    const dx = (b.x - a.x) / length;
    const dy = (b.y - a.y) / length;
    const rim = this.radius * 1.15;
    return { a: { x: a.x + dx * rim, y: a.y + dy * rim }, b: { x: b.x - dx * rim, y: b.y - dy * rim }, dx, dy };
  }

  private line(from: number, to: number, attributes: Record<string, string>): SVGLineElement {
    const { a, b } = this.way(from, to);
    return svg('line', { x1: a.x, y1: a.y, x2: b.x, y2: b.y, ...attributes });
  }

  private arrow(from: number, to: number, attributes: Record<string, string>): SVGPathElement {
    const { a, b, dx, dy } = this.way(from, to);
    const wing = (side: number) => `${b.x - 9 * dx - side * 5 * dy},${b.y - 9 * dy + side * 5 * dx}`;
    return svg('path', { d: `M${a.x},${a.y} L${b.x},${b.y} M${wing(1)} L${b.x},${b.y} L${wing(-1)}`, ...attributes });
  }

  private spot(id: number): Spot {
    return this.spots.get(id) ?? { x: middle, y: middle };
  }

  private fly(messages: readonly Message[]): void {
    while (this.dots.children.length < messages.length) this.dots.append(svg('circle', { class: 'dot' }, svg('title')));
    while (this.dots.children.length > messages.length) this.dots.lastChild!.remove();
    messages.forEach((message, i) => {
      const dot = this.dots.children[i] as SVGCircleElement;
      const part = (this.player.time - message.sent) / (message.arrives - message.sent);
      const way = message.lost ? part / 2 : part; // it gets nowhere
      const { a, b } = this.way(message.from, message.to);
      dot.setAttribute('cx', String(a.x + (b.x - a.x) * way));
      dot.setAttribute('cy', String(a.y + (b.y - a.y) * way));
      dot.setAttribute('r', String((this.player.run.crowded ? 2.5 : 7) * (message.lost ? 1 - part : 1)));
      dot.style.setProperty('--hue', this.colours.of(message.type));
      dot.classList.toggle('reply', isReply(message.type));
      dot.firstElementChild!.textContent = `n${message.from} to n${message.to}: ${message.text}`;
    });
  }
}
