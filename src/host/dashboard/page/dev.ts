// The buttons of `quorate dev`. Any other node has no call behind them.
import { html, type Child } from '../../../testing/lab/viewer/dom';
import { call, why, type Overview, type Process } from './api';
import { button, card, choice, dashboardAt, update, type Shared } from './parts';

export class DevButtons {
  private readonly rows = html('div', { class: 'deeds' });
  private readonly problem = html('p', { class: 'problem', role: 'alert' });
  readonly element = card('Try it: these are real processes', 'dev', this.rows, this.problem);

  constructor(private readonly shared: Shared) {}

  draw({ dev, self, keyspaces }: Overview): void {
    const { protocols } = this.shared.session;
    const own = keyspaces[0]?.whole;
    const running = dev.filter((each) => each.runs);
    const power = (each: Process): HTMLElement => {
      // This page goes with its node, so it moves to another one.
      const refuge = each.runs && each.node.toString(16) === self ? running.find((other) => other !== each)?.url : undefined;
      const act = (): void => void this.order({ deed: each.runs ? 'kill' : 'start', node: each.node }, refuge);
      return button(`${each.runs ? 'Kill' : 'Start'} n${each.node}`, act, { class: each.runs ? '' : 'undo', disabled: each.runs && running.length === 1 });
    };
    const pairs = dev.flatMap((one) => dev.filter((other) => one.node < other.node).map((other) => [one, other] as const));
    const link = ([one, other]: (typeof pairs)[number]): HTMLElement => {
      const cut = one.cut_from.includes(other.node);
      const act = (): void => void this.order({ deed: cut ? 'mend' : 'cut', node: one.node, other: other.node });
      return button(`${cut ? 'Mend' : 'Cut'} n${one.node}–n${other.node}`, act, { class: cut ? 'undo' : '' });
    };
    const group = (title: string, ...buttons: Child[]): HTMLElement => html('div', { role: 'group', 'aria-label': title }, html('small', {}, title), html('div', {}, ...buttons));
    update(
      this.rows,
      group('Nodes', ...dev.map(power)),
      pairs.length > 0 && group('Links', ...pairs.map(link)),
      own?.byzantine === false && group('Protocol', choice('Protocol', protocols.map((each) => [each, each]), own.protocol, (protocol) => void this.order({ protocol }))),
    );
  }

  private async order(fields: object, refuge?: string): Promise<void> {
    try {
      await call('dev', fields);
      this.problem.textContent = '';
    } catch (error) {
      if (!refuge) this.problem.textContent = why(error);
    }
    const there = refuge && dashboardAt(refuge);
    if (there) location.assign(there);
    else setTimeout(() => this.shared.refresh(), 600);
  }
}
