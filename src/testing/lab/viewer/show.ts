import { Cards } from './cards';
import { Colours } from './colours';
import { Controls } from './controls';
import { html, place } from './dom';
import type { FilmEvent } from './film';
import { isShown, tellWithFields } from './happening_text';
import { legend } from './legend';
import { List } from './list';
import { picturesOf } from './pictures';
import { Player } from './player';
import { Ring } from './ring';
import { Run } from './run';
import { Timeline } from './timeline';

// Fills page.html with a film: a run of the lab, or what the dashboard has recorded.
export function show(film: readonly FilmEvent[]): void {
  const run = new Run(film);
  const player = new Player(run);
  const colours = new Colours(run);
  const hidden = new Set(['Status', 'Hello', 'Receipt']); // stems of messages; these come all the time and tell nothing
  const acts = run.acts.map((act) => ({ ...act, pictures: picturesOf(player, act) }));

  const choose = (node: number): void => {
    list.node = list.node === node ? 0 : node;
    list.redraw();
    cards.redraw();
  };
  const list = new List(player, colours, hidden, () => {
    list.redraw();
    cards.redraw();
  });
  const cards = new Cards(player, () => list.node);
  const ring = new Ring(player, colours, hidden, choose);
  const timeline = new Timeline(player);
  const controls = new Controls(player, hidden);

  document.title = run.title;
  document.body.classList.toggle('crowded', run.crowded);
  document.body.classList.toggle('directed', run.directed);
  place('title').textContent = run.title;
  place('repeat').textContent = run.repeat;
  place('ring').append(ring.element);
  place('legend').append(
    legend(run, colours, hidden, () => {
      ring.redraw();
      list.redraw();
    }),
  );
  place('cards').append(cards.element);
  place('list').append(list.element);
  place('bar').append(timeline.element, controls.element);

  if (run.failure) {
    const { moment, says } = run.failure;
    const there = html('button', { type: 'button' }, 'Show it');
    there.addEventListener('click', () => player.show(moment));
    place('failure').replaceChildren(html('b', {}, run.unmet ? 'The run ends at ' : 'Violated: '), says, ' ', there);
  }

  let staged: (typeof acts)[number] | undefined;
  function drawPictures(): void {
    const act = acts.findLast((each) => each.from <= player.moment) ?? acts[0]!;
    if (act !== staged) place('picture').replaceChildren(...act.pictures.map((each) => each.element));
    staged = act;
    for (const picture of act.pictures) picture.draw(picture.element.clientWidth);
    ring.draw(act.pictures[0]?.dye);
  }

  let drawn = -1;
  player.watch(() => {
    drawPictures();
    cards.draw();
    list.draw();
    timeline.draw();
    controls.draw();
    if (drawn === player.moment) return;
    drawn = player.moment;
    place('chapter').textContent = run.chapter.at(drawn);
    const now = run.happeningsAt(drawn).filter((each) => isShown(each, hidden) && each.says !== run.chapter.at(drawn));
    place('now').replaceChildren(...now.map((each) => tellWithFields(each, colours)));
  });
  addEventListener('resize', drawPictures);

  // Without a picture, the few values of a state are what there is to learn: what a node has promised, say.
  if (run.live || acts.every((act) => act.pictures.length === 0)) cards.openAll();
  const first = acts[0]!.pictures[0];
  if (first?.pace) player.goAt(first.pace);
  const started = run.eventsOf(acts[0]!, 'start')[0]?.moment ?? 0;
  const news = run.live ? (run.eventsOf(acts[0]!, 'leader', 'append').find((each) => each.moment > 0)?.moment ?? 0) : undefined;
  player.show(news ?? run.failure?.moment ?? (run.directed ? undefined : first?.opens) ?? started);
}
