import { html, svg, type Child } from '../../../testing/lab/viewer/dom';
import type { Keyspace, Member, NodeView, Overview } from './api';
import { states } from './map';
import { dashboardAt, namer, sign, table } from './parts';
import { count, oneLine, size, time } from './text';

const levels = { answers: 'fine', silent: 'warning', beyond: 'warning', down: 'critical' } as const;

export function keyspaceTable(overview: Overview, keyspaces: Keyspace[], own: string): HTMLElement {
  const name = namer(overview);
  const shards = new Map(overview.keyspaces.flatMap(({ whole }) => whole.shards.map((each) => [each.keyspace, `shard of ${whole.keyspace}${each.from ? `, from ${oneLine(each.from)}` : ''}`])));
  const chip = (member: Member, leads: boolean): HTMLElement => {
    const says = member.reach !== 'answers' ? states[member.reach] : member.rejoining ? 'recovers' : leads ? 'leads' : !member.votes ? 'learns' : '';
    return html('span', { class: `chip ${member.reach} ${leads ? 'leads' : ''}` }, name(member.node), says && html('small', {}, says));
  };
  const rows = keyspaces.map(({ whole, members, level }): Child[] => {
    const there = members.map((each) => dashboardAt(each.url)).find((each) => each);
    const href = whole.keyspace === own ? '#data' : there;
    const kind = [whole.model, whole.protocol, whole.epoch > 0 && `term ${whole.epoch}`, whole.asleep && 'asleep', whole.shards.length > 0 && `${whole.shards.length} shard${whole.shards.length === 1 ? '' : 's'}`, shards.get(whole.keyspace)];
    const lags = members.flatMap((each) => each.lag ?? []);
    const used = whole.quota > 0 ? `${size(whole.bytes)} of ${size(whole.quota)}` : whole.bytes > 0 ? size(whole.bytes) : '';
    return [
      html('div', { class: 'named' }, sign(level === 'note' ? 'fine' : level), html('p', {}, href ? html('a', { href }, whole.keyspace) : html('b', {}, whole.keyspace), html('small', {}, kind.filter(Boolean).join(' · ')))),
      html('div', { class: 'chips' }, ...members.map((each) => chip(each, each.node === whole.leader))),
      html('span', { class: 'soft' }, whole.facts.map((each) => `${each.name} ${/^\d+$/.test(each.value) ? Number(each.value).toLocaleString('en') : each.value}`).join(' · ')),
      used,
      lags.length > 0 ? count(Math.max(...lags)) : '–',
      count(whole.writes),
    ];
  });
  return table(['Keyspace', 'Members', '?Holds', '?>Size', '>Lag', '?>Writes/s'], rows);
}

export function nodeTable(nodes: NodeView[]): HTMLElement {
  const rows = nodes.map((node): Child[] => {
    const told = (says: string): string => (node.reach === 'answers' ? says : '–');
    const about = [node.reach === 'answers' ? `up ${time(Math.max(1000, Math.floor(node.uptime / 1000) * 1000))}` : states[node.reach], node.duty, node.zone && `zone ${node.zone}`, node.version];
    return [
      html('div', { class: 'named' }, sign(levels[node.reach]), html('p', {}, html('b', {}, node.name), html('small', {}, about.filter(Boolean).join(' · ')))),
      `${node.leads} of ${node.replicas}`,
      told(count(node.writes + node.reads)),
      told(node.flush > 0 ? time(node.flush) : '–'),
      told(size(node.bytes_on_disk)),
      told(size(node.free_bytes)),
    ];
  });
  return table(['Node', '>Leads', '?>Requests/s', '>Flush', '?>On disk', '?>Free'], rows);
}

const shades = [1, 5, 20, 80, Infinity]; // up to so many ms
const shade = (trip: number | undefined): string => (!trip ? 'unknown' : trip < 0 ? 'broken' : `shade-${shades.findIndex((each) => trip <= each)}`);

// From the node of each row to that of each column. Many nodes get one path for each shade.
export function roundTrips({ nodes }: Overview): Child[] {
  if (nodes.length <= 7) {
    const cell = (trip: number | undefined): HTMLElement => html('td', { class: shade(trip) }, !trip ? '' : trip < 0 ? 'no link' : time(trip));
    const head = html('tr', {}, html('td'), ...nodes.map((each) => html('th', { scope: 'col' }, each.name)));
    const rows = nodes.map((from) => html('tr', {}, html('th', { scope: 'row' }, from.name), ...nodes.map((_, to) => cell(from.round_trips[to]))));
    return [html('div', { class: 'wide' }, html('table', { class: 'matrix' }, head, ...rows))];
  }
  const paths = new Map<string, string>();
  let longest = { trip: 0, says: 'No round trip was measured.' };
  nodes.forEach((from, y) => {
    from.round_trips.forEach((trip, x) => {
      if (trip !== 0) paths.set(shade(trip), `${paths.get(shade(trip)) ?? ''}M${x},${y}h1v1h-1Z`);
      if (trip > longest.trip) longest = { trip, says: `The longest is ${time(trip)}, from ${from.name} to ${nodes[x]!.name}.` };
    });
  });
  const legend = [...shades.map((each, at) => [`shade-${at}`, each === Infinity ? 'longer' : `up to ${time(each)}`]), ['broken', 'no link'], ['unknown', 'not measured']];
  const picture = svg('svg', { viewBox: `0 0 ${nodes.length} ${nodes.length}`, role: 'img', 'aria-label': longest.says }, ...[...paths].map(([name, d]) => svg('path', { class: name, d })));
  const words = html('div', {}, html('p', {}, `A row and a column for each node. ${longest.says}`), ...legend.map(([name, says]) => html('p', { class: 'soft' }, html('i', { class: name }), says!)));
  return [html('div', { class: 'heat' }, picture, words)];
}
