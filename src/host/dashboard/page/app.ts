import { html, place } from '../../../testing/lab/viewer/dom';
import { call, isLoggedIn, logIn, pause, Refused, why, type Overview, type Session } from './api';
import { Data } from './data';
import { Health } from './health';
import { loginForm } from './login';
import { Messages } from './messages';
import { button, dashboardAt, namer, update, type Shared, type View } from './parts';
import { clock } from './text';

const shared: Shared = {
  session: { keyspace: '', asks: 'nothing', admitted: false, name: '', shelves: [], dev: false, protocols: [] },
  span: 'minutes',
  find: '',
  refresh: () => wake(),
};
let views = new Map<string, View>(); // none until somebody is admitted
let asksLogin = false;
let wake = (): void => {};

function current(): [string, View | undefined] {
  const name = /^#(messages|data)/.exec(location.hash)?.[1] ?? 'health';
  return [name, asksLogin ? undefined : views.get(name)];
}

function draw(): void {
  const [name, view] = current();
  const { session, overview } = shared;
  for (const link of document.querySelectorAll('nav a')) link.ariaCurrent = link.getAttribute('href') === `#${name}` ? 'page' : null;
  if (view && view.element.parentNode === null) place('view').replaceChildren(view.element);
  view?.draw();
  const level = overview?.verdict.level ?? 'fine';
  document.title = `${level === 'fine' ? '' : `(${level}) `}${session.keyspace} · Quorate`;
  // The first screen has the verdict as its headline. The others would look as if all were well.
  const grave = overview !== undefined && level === 'critical' && name !== 'health';
  update(place('alarm'), grave && `${overview.verdict.says} `, grave && html('a', { href: '#health' }, 'See Health'));
  update(
    place('where'),
    html('span', {}, html('b', {}, session.keyspace), overview && ` at ${namer(overview)(overview.self)}`),
    !asksLogin && isLoggedIn() && button(`Log out ${session.name}`.trim(), () => void enter('', '')),
    !asksLogin && !isLoggedIn() && session.asks !== 'nothing' && button('Log in', askLogin),
  );
}

function askLogin(): void {
  asksLogin = true;
  const form = loginForm(shared.session, enter);
  place('view').replaceChildren(form);
  form.querySelector('input')?.focus();
  draw();
}

// Nothing that one user has seen stays for the next. True: admitted.
async function enter(name: string, secret: string): Promise<boolean> {
  logIn(name, secret);
  views = new Map();
  delete shared.overview;
  shared.session = await call<Session>('session');
  if (shared.session.admitted) {
    asksLogin = false;
    views = new Map<string, View>([['health', new Health(shared)], ['messages', new Messages(shared)], ['data', new Data(shared)]]);
    wake();
  } else {
    logIn('', '');
    if (!asksLogin) askLogin();
  }
  draw();
  return shared.session.admitted;
}

// The last picture stays, and says that it is old.
function complain(error: unknown): void {
  const { overview } = shared;
  const others = (overview?.keyspaces[0]?.members ?? []).filter((each) => each.node !== overview!.self && dashboardAt(each.url));
  update(
    place('trouble'),
    why(error),
    overview && ` This is how it was at ${clock(overview.at)}.`,
    others.length > 0 && ' Ask another node: ',
    ...others.map((each) => html('a', { href: dashboardAt(each.url) }, namer(overview!)(each.node))),
  );
}

async function poll(): Promise<void> {
  if (asksLogin) return;
  if (views.size === 0 && !(await enter('', ''))) return;
  const asked = views;
  const [overview] = await Promise.all([call<Overview>('overview', { span: shared.span, find: shared.find }), current()[1]?.poll?.()]);
  if (asked !== views) return;
  shared.overview = overview;
  draw();
}

// A hidden page asks nothing, and a large cluster is asked less often.
async function watch(): Promise<never> {
  for (;;) {
    const woken = new Promise<void>((done) => (wake = done));
    const begun = performance.now();
    try {
      if (!document.hidden) await poll();
      update(place('trouble'));
    } catch (error) {
      if (error instanceof Refused && error.status === 401) await enter('', '').catch(complain);
      else complain(error);
    }
    await Promise.race([woken, pause(Math.min(Math.max(1000, 3 * (performance.now() - begun)), 4000))]);
  }
}

addEventListener('hashchange', () => {
  draw();
  wake();
});
addEventListener('resize', draw);
addEventListener('keydown', (event) => {
  if (event.ctrlKey || event.metaKey || event.altKey || (event.target as Element).matches('input, textarea, select')) return;
  if (event.key === '/') document.querySelector<HTMLElement>('input[type=search]')?.focus();
  else if (/^[123]$/.test(event.key)) document.querySelectorAll<HTMLElement>('nav a')[Number(event.key) - 1]!.click();
  else return;
  event.preventDefault();
});
void watch();
