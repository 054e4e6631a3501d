import { html, svg } from './dom';
import type { Subject, Version } from './news';
import type { Dye, Picture } from './picture';
import type { Player } from './player';

const [left, top, bottom, high] = [38, 10, 34, 230]; // pixels

// How many nodes hold a piece of news, over time. The ring shows who they are.
export class Curve implements Picture, Dye {
  readonly element: HTMLElement;
  readonly opens: number;
  readonly pace: number | undefined;
  readonly dye = this;
  private readonly counts = html('p', { class: 'key counts' });
  private readonly choice = html('select', { 'aria-label': 'Which news' });
  private readonly drawing = svg('svg', { class: 'curve', height: high, role: 'img', 'aria-label': 'How many nodes know' });

  constructor(
    private readonly player: Player,
    private readonly subjects: Subject[],
  ) {
    const { times } = player.run;
    const first = subjects[0]!;
    this.opens = first.from;
    this.pace = player.run.crowded ? (times[first.until]! - times[first.from]!) / 20 : undefined;
    this.choice.append(html('option', {}, 'The latest news'), ...subjects.map((each) => html('option', {}, each.name)));
    this.choice.addEventListener('change', () => player.seek(player.time));
    const head = html('div', { class: 'head' }, html('h2', {}, 'Who knows'), subjects.length > 1 && this.choice);
    this.element = html('div', {}, head, this.counts, this.drawing);
  }

  colour(node: number, moment: number): string | undefined {
    const version = this.subject().held.get(node)?.at(moment) ?? -1;
    return this.subject().versions[version]?.colour;
  }

  // Who told each node what it holds.
  paths(moment: number): [number, number][] {
    const { tellings, held } = this.subject();
    return tellings.filter((each) => each.moment <= moment && held.get(each.to)!.at(moment) === each.version).map((each) => [each.from, each.to]);
  }

  draw(width: number): void {
    const { run, time, moment } = this.player;
    const subject = this.subject();
    const from = run.times[subject.from]!;
    const step = roundStep((run.times[subject.until]! - from) / Math.max(2, Math.floor(width / 90)));
    const span = (Math.floor((run.times[subject.until]! - from) / step) + 1) * step;
    const x = (at: number): number => left + (Math.min(Math.max(at - from, 0), span) / span) * (width - left - 16);
    const y = (holders: number): number => high - bottom - (holders / run.nodes.size) * (high - bottom - top);
    const line = (version: Version, upto: number): string => {
      const steps = version.steps.filter((each) => run.times[each.moment]! <= upto);
      if (steps.length === 0) return '';
      const way = steps.map((each) => `H${x(run.times[each.moment]!)} V${y(each.holders)}`).join(' ');
      return `M${x(run.times[steps[0]!.moment]!)},${y(0)} ${way} H${x(upto)}`;
    };
    this.drawing.setAttribute('width', String(width));
    this.drawing.replaceChildren(
      ...[...new Set([0, Math.round(run.nodes.size / 2), run.nodes.size])].flatMap((holders) => [
        svg('line', { class: 'border', x1: left, x2: x(Infinity), y1: y(holders), y2: y(holders) }),
        svg('text', { class: 'small end', x: left - 6, y: y(holders) + 4 }, String(holders)),
      ]),
      ...Array.from({ length: Math.round(span / step) + 1 }, (_, i) =>
        svg('text', { class: 'small middle', x: x(from + i * step), y: high - bottom + 14 }, String(i * step)),
      ),
      svg('text', { class: 'small middle', x: x(from + span / 2), y: high - 3 }, 'ms since the first node knew'),
      ...subject.versions.flatMap((version) => [
        svg('path', { class: 'ahead', stroke: version.colour, d: line(version, Infinity) }),
        svg('path', { class: 'so-far', stroke: version.colour, d: line(version, time) }),
      ]),
      svg('line', { class: 'now', x1: x(time), x2: x(time), y1: top, y2: y(0) }),
    );
    this.counts.replaceChildren(
      ...subject.versions.map((version) =>
        html('span', {}, html('i', { class: 'pip', style: `--hue: ${version.colour}` }), `${version.says}: ${version.holders.at(moment)} of ${run.nodes.size} nodes`),
      ),
      html('span', {}, html('i', { class: 'told' }), 'who told whom'),
    );
  }

  private subject(): Subject {
    const chosen = this.subjects[this.choice.selectedIndex - 1];
    if (chosen) return chosen;
    const { moment } = this.player;
    const latest = (subject: Subject): number => subject.versions.findLast((each) => each.steps[0]!.moment <= moment)?.steps[0]!.moment ?? -1;
    return this.subjects.reduce((best, each) => (latest(each) > latest(best) ? each : best));
  }
}

// The least of 1, 2, 5, 10, 20 and so on that is as large.
function roundStep(least: number): number {
  const power = 10 ** Math.floor(Math.log10(Math.max(least, 1)));
  return [1, 2, 5, 10].map((each) => each * power).find((each) => each >= least)!;
}
