import { html, svg } from '../../../testing/lab/viewer/dom';
import type { Moment, Overview } from './api';
import { update } from './parts';
import { clock, time } from './text';

const [height, top, bottom] = [116, 16, 22];

// Lines over time, with the elections marked. The pointer or the arrow keys choose the moment whose figures are told.
export class Chart {
  readonly element: HTMLElement;
  private overview: Overview | undefined;
  private chosen: number | undefined; // a time; else the latest

  constructor(
    private readonly title: string,
    private readonly words: (value: number) => string,
    private readonly lines: [keyof Moment, string][],
    private readonly zeroCounts = false, // else 0 means that nothing was measured
  ) {
    this.element = html('figure', { class: 'card chart', tabindex: 0, 'aria-label': title });
    this.element.onpointermove = (event) => {
      const box = this.element.querySelector('svg')?.getBoundingClientRect();
      if (box && this.overview) this.choose(this.overview.at - spanOf(this.overview) * (1 - (event.clientX - box.left) / box.width));
    };
    this.element.onpointerleave = this.element.onblur = () => this.choose(undefined);
    this.element.onkeydown = (event) => {
      const by = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
      if (by && this.overview) this.choose((this.moment()?.at ?? 0) + by * this.overview.step);
    };
  }

  draw(overview: Overview): void {
    this.overview = overview;
    const { moments, at, step } = overview;
    const span = spanOf(overview);
    const width = Math.max(this.element.clientWidth - 32, 100);
    const values = moments.flatMap((each) => this.lines.map(([field]) => each[field])).filter((each) => each > 0).sort((a, b) => a - b);
    // One stall must not flatten all other times, so the highest few are cut off. The figures tell them whole.
    const highest = rounded(this.zeroCounts ? Math.max(1, ...values) : (values[Math.floor(values.length * 0.97)] ?? 1));
    const x = (when: number): number => Math.max(0, Math.round(10 * width * (1 - (at - when) / span)) / 10);
    const y = (value: number): number => Math.round(10 * (height - bottom - Math.min(value / highest, 1) * (height - top - bottom))) / 10;
    const paths = this.lines.map(([field], number) => {
      const runs: Moment[][] = [];
      for (const each of moments.filter((moment) => this.zeroCounts || moment[field] > 0)) {
        if (each.at - (runs.at(-1)?.at(-1)?.at ?? 0) > 2.5 * step) runs.push([]);
        runs.at(-1)!.push(each);
      }
      const line = (run: Moment[]): string => `M${run.map((each) => `${x(each.at)},${y(each[field])}`).join('L')}h0.1`;
      const area = runs.map((run) => `${line(run)}V${y(0)}H${x(run[0]!.at)}Z`).join('');
      return svg('g', { class: `line-${number}` }, number === 0 && svg('path', { class: 'area', d: area }), svg('path', { d: runs.map(line).join('') }));
    });
    const elections = overview.events.filter(({ event }) => event.kind === 'election' && event.level === 'note' && event.at > at - span);
    const now = this.moment();
    const figure = (field: keyof Moment): string => (now && (this.zeroCounts || now[field] > 0) ? this.words(now[field]) : '–');
    update(
      this.element,
      html('figcaption', {}, html('h3', {}, this.title), html('time', {}, this.chosen !== undefined && now ? clock(now.at) : '')),
      html('p', { class: 'figures' }, ...this.lines.map(([field, says], number) => html('span', { class: `line-${number}` }, html('b', {}, figure(field)), html('small', {}, says)))),
      svg(
        'svg',
        { width, height, 'aria-hidden': 'true' },
        ...[0, 0.5, 1].map((part) => svg('line', { class: 'rule', x1: 0, x2: width, y1: y(part * highest), y2: y(part * highest) })),
        svg('text', { x: 0, y: top - 4 }, this.words(highest)),
        svg('text', { x: 0, y: height - 3 }, `${time(span)} ago`),
        svg('text', { x: width, y: height - 3, 'text-anchor': 'end' }, 'now'),
        svg('path', { class: 'elections', d: elections.map(({ event }) => `M${x(event.at)},${y(0) + 1}l3.5,6h-7Z`).join('') }),
        ...paths.reverse(),
        this.chosen !== undefined && now && svg('line', { class: 'cursor', x1: x(now.at), x2: x(now.at), y1: top, y2: y(0) }),
      ),
    );
  }

  private moment(): Moment | undefined {
    const miss = (each: Moment): number => Math.abs(each.at - (this.chosen ?? this.overview!.at));
    return this.overview?.moments.toSorted((a, b) => miss(a) - miss(b))[0];
  }

  private choose(when: number | undefined): void {
    this.chosen = when;
    if (this.overview) this.draw(this.overview);
  }
}

// A young cluster fills the chart, too.
function spanOf({ moments, at, span }: Overview): number {
  return Math.min(span, Math.max(30_000, at - (moments[0]?.at ?? at)));
}

// Up to a number that is easy to read.
function rounded(value: number): number {
  const power = 10 ** Math.floor(Math.log10(value));
  return power * ([1, 1.5, 2, 3, 5].find((each) => each * power >= value) ?? 10);
}
