import type { Colours } from './colours';
import { html } from './dom';

const signs = [
  ['reply', 'a reply'],
  ['leads', 'leads'],
  ['down', 'down'],
  ['cut', 'link cut'],
  ['applied', 'applied'],
  ['durable', 'on disk'],
  ['writing', 'not yet on disk'],
] as const;

// What the colours mean. A type of message that is switched off is neither drawn nor listed.
export function legend(colours: Colours, hidden: Set<string>, changed: () => void): HTMLElement {
  const types = colours.stems.map((name) => {
    const box = html('input', { type: 'checkbox', checked: !hidden.has(name) });
    box.addEventListener('change', () => {
      if (box.checked) hidden.delete(name);
      else hidden.add(name);
      changed();
    });
    return html('label', { style: `--hue: ${colours.of(name)}` }, box, name);
  });
  return html(
    'div',
    { class: 'legend' },
    html('div', { class: 'types' }, ...types),
    html('div', { class: 'signs' }, ...signs.map(([name, says]) => html('span', { class: name }, says))),
  );
}
