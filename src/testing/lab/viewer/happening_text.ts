import { stem, typeOf, type Colours } from './colours';
import { html } from './dom';
import type { Happening } from './run';

// The fields that say what a message is about. The others are behind a click.
const telling = /[ {](term|epoch|view|ballot|n|first|height|undone|node|key|value|accepted|promised|vote_granted|success|yes|commit|committed|entries|values|payload|number|next)=(\[[^\]=]*\]|command \d+|lie \d+|[^\s[{]+)/g;

// These have fields of the same names, about something else.
const asides = / (stamp|id)=\{[^}]*\}| (passage|updates|stable|changes|wanted|certificate|highest)=.*/g;

// "AppendEntries term=3 prev_log_index=2 entries=[3.3:x]" is about "term 3, entries [3.3:x]".
function gist(says: string): string {
  if (!says.includes('=')) return says.slice(says.indexOf(typeOf(says)) + typeOf(says).length);
  const found = new Map<string, string>();
  for (const [, name, value] of says.replace(asides, '').matchAll(telling)) {
    const words = value === 'yes' || value === 'no' ? answer(name!, value) : `${name} ${value!.replace(/[\]}]+$/, value!.startsWith('[') ? ']' : '')}`;
    if (!found.has(name!) && value !== '[]' && words.length <= 40) found.set(name!, words);
  }
  const words = [/^slot \d+/.exec(says)?.[0], ...found.values()].filter(Boolean).slice(0, 3);
  return words.length === 0 ? '' : ` ${words.join(', ')}`;
}

function answer(name: string, value: 'yes' | 'no'): string {
  return name.startsWith('commit') ? (value === 'yes' ? 'commit' : 'abort') : value;
}

// `hidden` has the stems of the messages that the legend has switched off.
export function isShown({ from, says }: Happening, hidden: ReadonlySet<string>): boolean {
  return from === undefined || !hidden.has(stem(says));
}

// Whether `tell` leaves fields out.
export function hasFields({ says, client, kind }: Happening): boolean {
  return client === undefined && kind !== 'failure' && /^(slot \d+: )?[A-Z]\w+ .*=/.test(says);
}

// One thing that happened, as a sentence with the colour that it has in the ring.
export function tell(happening: Happening, colours: Colours): HTMLElement {
  const { from, node, kind, says, client } = happening;
  if (client !== undefined) return html('span', {}, html('b', {}, `client ${client} ${kind === 'ask' ? '→' : '←'} n${node} `), says);
  if (from === undefined) return html('span', { class: kind }, node !== 0 && html('b', {}, `n${node} `), inShort(happening));
  const type = typeOf(says);
  return html(
    'span',
    { class: kind },
    html('b', {}, `n${from} → n${node} `),
    html('span', { class: 'type', style: `--hue: ${colours.of(type)}` }, type),
    gist(says),
    kind === 'lost' && html('em', {}, ' lost'),
  );
}

export function inShort(happening: Happening): string {
  return hasFields(happening) ? typeOf(happening.says) + gist(happening.says) : happening.says;
}

// As `tell`, and a click opens all fields.
export function tellWithFields(happening: Happening, colours: Colours): HTMLElement {
  const told = tell(happening, colours);
  return hasFields(happening) ? html('details', {}, html('summary', {}, told), html('code', {}, happening.says)) : html('p', {}, told);
}

export function clock(ms: number): string {
  return `${ms.toLocaleString('en', { minimumFractionDigits: 3, maximumFractionDigits: 3 })} ms`;
}
