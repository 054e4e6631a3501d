// Values for reading, and what has changed between two of them.
import { html } from '../../../testing/lab/viewer/dom';
import type { Version } from './api';
import { shown } from './text';

// JSON gets a line for each field. Only blanks change: numbers and strings stay as they were written.
export function readable(version: Version): string {
  const text = shown(version.value, atob(version.value).length < version.size);
  try {
    if (typeof JSON.parse(text) !== 'object' || text.trim().includes('\n')) return text;
  } catch {
    return text;
  }
  let depth = 0;
  const line = (by: number): string => `\n${'  '.repeat(Math.min((depth += by), 20))}`;
  return text.replace(/"(?:[^"\\]|\\.)*"|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === '{' || token === '[') return token + line(1);
    if (token === '}' || token === ']') return line(-1) + token;
    return token === ',' ? token + line(0) : token === ':' ? ': ' : token.trim();
  });
}

type Line = ['same' | 'del' | 'ins', string];

// By the longest common subsequence of what lies between the common ends. Too long a middle counts as replaced.
function compare(before: string[], after: string[]): Line[] {
  let head = 0;
  while (head < before.length && before[head] === after[head]) ++head;
  let tail = 0;
  while (tail < Math.min(before.length, after.length) - head && before.at(-1 - tail) === after.at(-1 - tail)) ++tail;
  const [a, b] = [before.slice(head, before.length - tail), after.slice(head, after.length - tail)];
  const small = a.length * b.length <= 250_000;
  const common = new Uint16Array(small ? (a.length + 1) * (b.length + 1) : 0);
  const rest = (i: number, j: number): number => common[i * (b.length + 1) + j] ?? 0;
  for (let i = a.length - 1; small && i >= 0; --i) {
    for (let j = b.length - 1; j >= 0; --j) common[i * (b.length + 1) + j] = a[i] === b[j] ? rest(i + 1, j + 1) + 1 : Math.max(rest(i + 1, j), rest(i, j + 1));
  }
  const lines = before.slice(0, head).map((each): Line => ['same', each]);
  for (let i = 0, j = 0; i < a.length || j < b.length; ) {
    if (a[i] === b[j]) lines.push(['same', (++i, b[j++]!)]);
    else if (i < a.length && (j === b.length || rest(i + 1, j) >= rest(i, j + 1))) lines.push(['del', a[i++]!]);
    else lines.push(['ins', b[j++]!]);
  }
  return [...lines, ...before.slice(before.length - tail).map((each): Line => ['same', each])];
}

export function difference(before: Version, after: Version): HTMLElement {
  const lines = compare(readable(before).split('\n'), readable(after).split('\n'));
  if (lines.every(([kind]) => kind === 'same')) return html('p', { class: 'soft' }, after.size > atob(after.value).length ? 'Its beginning is the same.' : 'The value is the same.');
  const near = (at: number): boolean => lines.slice(Math.max(0, at - 1), at + 2).some(([kind]) => kind !== 'same');
  const kept = lines.flatMap(([kind, text], at) => (near(at) ? [html(kind === 'same' ? 'span' : kind, {}, text)] : at === 0 || near(at - 1) ? [html('span', { class: 'soft' }, '…')] : []));
  return html('pre', { class: 'difference' }, ...kept.slice(0, 400), kept.length > 400 && html('span', { class: 'soft' }, `${kept.length - 400} more lines`));
}
