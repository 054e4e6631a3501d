// The nodes in a circle with their links, or a crowd of them in a disc. It marks the members of this port's keyspace.
import { svg } from '../../../testing/lab/viewer/dom';
import type { Overview } from './api';
import { time } from './text';

const [width, height] = [340, 230];
const golden = Math.PI * (3 - Math.sqrt(5)); // the angle that spreads the seeds of a sunflower evenly

export const states = { answers: 'up', silent: 'silent', beyond: 'cut off from here', down: 'down' };

export function map({ nodes, keyspaces }: Overview): SVGElement {
  const own = keyspaces[0];
  const crowded = nodes.length > 9;
  const radius = crowded ? Math.min(15, 78 / Math.sqrt(nodes.length)) : nodes.length > 5 ? 22 : 30;
  const spots = nodes.map((_, at) => {
    const angle = (crowded ? golden * at : (2 * Math.PI * at) / nodes.length) - Math.PI / 2;
    const far = nodes.length === 1 ? 0 : (height / 2 - radius - 4) * (crowded ? Math.sqrt((at + 0.5) / nodes.length) : 1);
    const triangle = nodes.length === 3;
    return { x: width / 2 + far * Math.cos(angle) * (triangle ? 1.6 : 1.35), y: height / 2 + (triangle ? far * (1.25 * Math.sin(angle) + 0.3) : far * Math.sin(angle)) };
  });
  const links = (crowded ? [] : nodes).flatMap((from, a) =>
    nodes.slice(0, a).map((to, b) => {
      const told = [from.round_trips[b], to.round_trips[a]].filter((each) => each !== undefined);
      const trip = told.some((each) => each < 0) || told.length === 0 ? -1 : Math.max(...told);
      const dead = from.reach === 'down' || to.reach === 'down' || told.length === 0;
      const [p, q] = [spots[a]!, spots[b]!];
      const label = nodes.length > 3 || dead || trip === 0 ? '' : trip < 0 ? 'no link' : time(trip);
      return svg(
        'g',
        { class: `link ${dead ? 'dead' : trip < 0 ? 'cut' : ''}` },
        svg('line', { x1: p.x, y1: p.y, x2: q.x, y2: q.y }),
        svg('text', { x: (p.x + q.x) / 2, y: (p.y + q.y) / 2 + 4 }, label),
      );
    }),
  );
  const bodies = nodes.map((node, at) => {
    const member = own?.members.find((each) => each.node === node.id);
    const leads = own?.whole.leader === node.id;
    const role = node.reach === 'down' ? 'down' : leads ? 'leads' : node.reach === 'beyond' ? 'apart' : node.reach === 'silent' ? 'silent' : member?.votes === false ? 'learns' : '';
    const name = [...node.name].length > 7 ? `…${[...node.name].slice(-6).join('')}` : node.name;
    return svg(
      'g',
      { class: `node ${node.reach} ${leads ? 'leads' : ''} ${member ? 'member' : ''}`, transform: `translate(${spots[at]!.x} ${spots[at]!.y})` },
      svg('title', {}, `${node.name}: ${states[node.reach]}${leads ? ', leads' : ''}`),
      svg('circle', { r: radius }),
      !crowded && svg('text', { class: 'name', y: role ? 0 : 5, 'font-size': Math.min(16, (radius * 2.6) / name.length) }, name),
      !crowded && svg('text', { class: 'role', y: radius * 0.48 }, role),
    );
  });
  const up = nodes.filter((each) => each.reach !== 'down').length;
  return svg('svg', { viewBox: `0 0 ${width} ${height}`, class: crowded ? 'crowd' : '', role: 'img', 'aria-label': `${up} of ${nodes.length} nodes are up` }, ...links, ...bodies);
}
