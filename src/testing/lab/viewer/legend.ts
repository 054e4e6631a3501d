import type { Colours } from './colours';
import { html } from './dom';
import type { Run } from './run';

const signs = [
  ['reply', 'a reply'],
  ['leads', 'leads'],
  ['down', 'down'],
  ['cut', 'link cut'],
  ['liar', 'liar'],
] as const;

// What the colours mean. A type of message that is switched off is neither drawn nor listed.
export function legend(run: Run, colours: Colours, hidden: Set<string>, changed: () => void): HTMLElement {
  const types = colours.stems.map((name) => {
    const box = html('input', { type: 'checkbox', checked: !hidden.has(name) });
    box.addEventListener('change', () => {
      if (box.checked) hidden.delete(name);
      else hidden.add(name);
      changed();
    });
    return html('label', { style: `--hue: ${colours.of(name)}` }, box, name);
  });
  const used = signs.filter(([name]) => name !== 'liar' || run.sortedNodes.some((node) => node.traitor));
  return html(
    'div',
    { class: 'legend' },
    html('div', { class: 'types' }, ...types),
    html('div', { class: 'signs' }, ...used.map(([name, says]) => html('span', { class: name }, says))),
  );
}
