import { html } from '../../../testing/lab/viewer/dom';
import { why, type Session } from './api';

export function loginForm(session: Session, enter: (name: string, secret: string) => Promise<boolean>): HTMLElement {
  const name = html('input', { autocomplete: 'username', autocapitalize: 'off' });
  const secret = html('input', { type: 'password', autocomplete: 'current-password' });
  const problem = html('p', { class: 'problem', role: 'alert' });
  const form = html(
    'form',
    { class: 'card login' },
    html('h1', {}, `Log in to ${session.keyspace}`),
    html('p', { class: 'soft' }, 'This node checks it by itself, so it works without a quorum. The page forgets it when you leave.'),
    session.asks === 'user' && html('label', {}, 'User', name),
    session.asks !== 'nothing' && html('label', {}, session.asks === 'token' ? 'Token' : 'Password', secret),
    problem,
    html('button', { class: 'main' }, 'Log in'),
  );
  form.onsubmit = (event) => {
    event.preventDefault();
    enter(name.value, session.asks === 'token' ? secret.value.trim() : secret.value).then(
      (admitted) => (problem.textContent = admitted ? '' : 'That login is refused.'),
      (error: unknown) => (problem.textContent = why(error)),
    );
  };
  return form;
}
