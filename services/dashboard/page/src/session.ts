import { messageOf } from '@kubelab/world/helpers';
import { signal } from '@preact/signals';
import { ApiError, requestJson } from './api.js';
import { authorizationHeader, clearSessionToken, storeSessionToken } from './credentials.js';

export interface Session {
  readonly user: string;
  readonly groups: readonly string[];
  /** Operators may read the components' messages and inject faults. */
  readonly operator: boolean;
  /** Whether the cluster was started by `kubelab test` or startCluster(). */
  readonly isTestCluster?: boolean;
}

/** undefined: not known yet; null: nobody is signed in. */
export const session = signal<Session | null | undefined>(undefined);
export const sessionError = signal('');

const sessionCheckTimeoutMs = 2_000;
/** The session with which the page has loaded its data. It stays set when the session ends. */
let firstSession: Session | undefined;
/** The reconnections that wait for the user to sign in again. There is at most one for each stream. */
const waitingReconnections = new Set<() => void>();

/** Signs in if the page was opened with a sign-in link, then loads the session. */
export async function loadSession(): Promise<void> {
  let linkError = '';
  let sentAuthorization = {};
  try {
    linkError = await signInByLink();
    sentAuthorization = authorizationHeader();
    acceptSession(await requestJson<Session>('/dashboard/session'));
  } catch (error) {
    if (!(error instanceof ApiError) && !(error instanceof TypeError)) throw error;
    const isUnauthenticated = error instanceof ApiError && error.code === 401;
    if (isUnauthenticated) clearSessionToken(sentAuthorization);
    session.value = null;
    sessionError.value = isUnauthenticated ? linkError : error.message;
  }
}

/** If the user has changed, reloads the page, so that no data of the previous user remains. */
function acceptSession(current: Session): void {
  firstSession ??= current;
  if (JSON.stringify(current) !== JSON.stringify(firstSession)) {
    session.value = null;
    sessionError.value = `Another tab has signed in as ${current.user}. Reload this page to continue as that user.`;
    location.reload();
    return;
  }
  session.value = firstSession;
  sessionError.value = '';
  for (const reconnect of waitingReconnections) reconnect();
  waitingReconnections.clear();
}

/** Finds out whether the session has ended or changed. Browsers do not say why a WebSocket was refused. */
export async function checkSession(): Promise<void> {
  const sentAuthorization = authorizationHeader();
  try {
    const timeout = AbortSignal.timeout(sessionCheckTimeoutMs);
    acceptSession(await requestJson<Session>('/dashboard/session', { signal: timeout }));
  } catch (error) {
    // After any other error, the session is unknown, and the views report the broken connection.
    if (!(error instanceof ApiError) || error.code !== 401) return;
    if (sentAuthorization.authorization !== authorizationHeader().authorization) return;
    clearSessionToken(sentAuthorization);
    if (session.value) sessionError.value = 'Your session has expired, or another tab has signed out.';
    session.value = null;
  }
}

/** Calls `reconnect` after the delay or, if the session has ended by then, after the next sign-in. */
export function reconnectLater(reconnect: () => void, delayMs: number): void {
  setTimeout(() => (session.peek() === null ? waitingReconnections.add(reconnect) : reconnect()), delayMs);
}

/** Ends the session. The browser forgets it even if the server cannot be reached. */
export async function signOut(): Promise<void> {
  const sentAuthorization = authorizationHeader();
  const logout = requestJson('/dashboard/logout', { method: 'POST' });
  clearSessionToken(sentAuthorization);
  session.value = null;
  await logout.catch((error: unknown) => {
    sessionError.value = `This browser has forgotten the session, but dashboard-0 did not confirm its end: ${messageOf(error)}`;
  });
}

/**
 * Exchanges the link's one-time token for a session and removes the token from the URL. Returns why the link
 * was rejected, or ''.
 */
async function signInByLink(): Promise<string> {
  if (location.pathname !== '/login') return '';
  const token = new URLSearchParams(location.search).get('token');
  let errorMessage = '';
  try {
    const login = await requestJson<{ session: string }>('/dashboard/login', {
      method: 'POST',
      body: { token },
    });
    if (!storeSessionToken(login.session))
      errorMessage = 'This browser does not let the dashboard store the session. Allow site data for it.';
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    errorMessage = error.message;
  }
  history.replaceState(null, '', `/${location.hash}`);
  return errorMessage;
}
