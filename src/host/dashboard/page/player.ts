// The lab's player in a frame of the dashboard, which sends it one film.
import type { FilmEvent } from '../../../testing/lab/viewer/film';
import { show } from '../../../testing/lab/viewer/show';

addEventListener('message', function take(event: MessageEvent<FilmEvent[]>) {
  if (event.origin !== location.origin || event.source !== parent) return;
  removeEventListener('message', take);
  show(event.data);
});
