// The first screen: is it healthy, and if not, why?
import { html, type Child } from '../../../testing/lab/viewer/dom';
import type { Finding, Overview } from './api';
import { Chart } from './chart';
import { DevButtons } from './dev';
import { map } from './map';
import { button, card, choice, empty, facts, namer, sign, update, type Shared, type View } from './parts';
import { keyspaceTable, nodeTable, roundTrips } from './tables';
import { clock, count, time } from './text';

const headlines = { fine: 'Healthy', note: 'Healthy', warning: 'Needs attention', critical: 'Not healthy' };
const few = 8; // rows, until somebody wants all

export class Health implements View {
  readonly element: HTMLElement;
  private readonly verdict = html('div', { class: 'verdict', role: 'status' });
  private readonly map = html('div', { class: 'map' });
  private readonly hero = html('section', { 'aria-label': 'Diagnosis' }, this.verdict, this.map);
  private readonly dev: DevButtons;
  private readonly span = html('div', { class: 'between' });
  private readonly charts = [
    new Chart('Requests a second', count, [['writes', 'writes'], ['reads', 'linearizable reads']], true),
    new Chart('Latency', time, [['write', 'write'], ['read', 'read'], ['slowest_write', 'slowest write']]),
    new Chart('Flush of the log', time, [['flush', 'mean']]),
  ];
  private readonly find = html('input', { type: 'search', placeholder: 'Find a keyspace', 'aria-label': 'Find a keyspace' });
  private readonly keyspaces = html('div');
  private readonly below = html('div', { class: 'below' });
  private readonly opened = new Set<string>();

  constructor(private readonly shared: Shared) {
    this.dev = new DevButtons(shared);
    this.find.oninput = () => {
      shared.find = this.find.value;
      shared.refresh();
    };
    const charts = html('div', { class: 'charts' }, ...this.charts.map((each) => each.element));
    const keyspaces = card('Keyspaces', 'keyspaces', this.find, this.keyspaces);
    this.element = html('div', { class: 'health' }, this.hero, shared.session.dev && this.dev.element, this.span, charts, keyspaces, this.below);
  }

  draw(): void {
    const { overview, span } = this.shared;
    this.element.hidden = !overview;
    if (!overview) return;
    this.hero.className = `card hero ${overview.verdict.level}`;
    update(this.verdict, ...verdict(overview));
    update(this.map, map(overview));
    this.dev.draw(overview);
    update(
      this.span,
      html('h2', {}, 'Load', html('small', {}, 'an election')),
      choice('Span of the charts', [['minutes', 'Last 5 minutes'], ['hour', 'Last hour']], span, (chosen) => {
        this.shared.span = chosen as typeof span;
        this.shared.refresh();
      }),
    );
    for (const chart of this.charts) chart.draw(overview);
    this.find.hidden = overview.keyspace_count <= few;
    const troubledFirst = overview.nodes.length <= few ? overview.nodes : overview.nodes.toSorted((a, b) => +(a.reach === 'answers') - +(b.reach === 'answers'));
    const left = this.shared.find === '' ? overview.keyspace_count - overview.keyspaces.length : 0;
    update(
      this.keyspaces,
      ...this.some('keyspaces', overview.keyspaces, (rows) => keyspaceTable(overview, rows, this.shared.session.keyspace)),
      left > 0 && this.opened.has('keyspaces') && empty(`${left} more are left out. Find one by its name.`),
    );
    update(
      this.below,
      html('div', {}, card('Nodes', 'nodes', ...this.some('nodes', troubledFirst, nodeTable)), overview.nodes.length > 1 && card('Round trips', 'trips', ...roundTrips(overview)), overview.open_ports.length > 0 && card('Open to anybody', 'open', ...this.some('open', overview.open_ports, openPorts))),
      card('Timeline', 'events', ...this.some('events', overview.events, (rows) => timeline(overview, rows))),
    );
  }

  private some<T>(name: string, all: T[], show: (rows: T[]) => HTMLElement): Child[] {
    const open = this.opened.has(name);
    const toggle = (): void => {
      if (!this.opened.delete(name)) this.opened.add(name);
      this.draw();
    };
    return [show(open ? all : all.slice(0, few)), all.length > few && button(open ? 'Show fewer' : `Show all ${all.length}`, toggle, { class: 'more' })];
  }
}

function verdict({ verdict, findings }: Overview): Child[] {
  const says = (each: Finding): string => each.says + (each.more > 0 ? ` And ${each.more} more like it.` : '');
  const others = findings.slice(verdict.level === 'fine' ? 0 : 1);
  return [
    html('p', { class: 'headline' }, sign(verdict.level), headlines[verdict.level]),
    html('h1', {}, says(verdict)),
    html('p', { class: 'next' }, verdict.level !== 'fine' && html('b', {}, 'Next'), html('span', {}, ...withCode(verdict.next))),
    others.length > 0 &&
      html('ul', { class: 'findings' }, ...others.map((each) => html('li', {}, sign(each.level), html('p', {}, says(each), ' ', html('span', { class: 'soft' }, ...withCode(each.next)))))),
  ];
}

function openPorts(all: Overview['open_ports']): HTMLElement {
  return html('div', {}, facts(all.map((each) => ({ name: each.keyspace ? `${each.use} of ${each.keyspace}` : each.use, value: each.urls.join(' ') }))));
}

function withCode(text: string): Child[] {
  return text.split(/`(quorate [a-z ]+)`/).map((part, at) => (at % 2 === 0 ? part : html('code', {}, part)));
}

function timeline(overview: Overview, events: Overview['events']): HTMLElement {
  if (events.length === 0) return empty('No election, change or alarm in the last hour.');
  const name = namer(overview);
  const lines = events.map(({ event, seen_by }) => {
    const by = seen_by.length > 3 ? `${seen_by.length} nodes` : seen_by.map(name).sort().join(', ');
    const where = [overview.keyspace_count > 1 && event.keyspace, event.kind !== 'start' && `seen by ${by}`].filter(Boolean).join(' · ');
    return html('li', { class: event.kind }, html('time', {}, clock(event.at)), sign(event.level), html('p', {}, event.says, html('small', {}, where)));
  });
  return html('ol', {}, ...lines);
}
