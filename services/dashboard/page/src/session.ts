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

/** Signs in if the page was opened with a sign-in link, then loads the session. */
export async function loadSession(): Promise<void> {
  let linkError = '';
  let sentAuthorization = {};
  try {
    linkError = await signInByLink();
    sentAuthorization = authorizationHeader();
    session.value = await requestJson<Session>('/dashboard/session');
  } catch (error) {
    if (!(error instanceof ApiError) && !(error instanceof TypeError)) throw error;
    const isUnauthenticated = error instanceof ApiError && error.code === 401;
    if (isUnauthenticated) clearSessionToken(sentAuthorization);
    session.value = null;
    sessionError.value = isUnauthenticated ? linkError : error.message;
  }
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
    storeSessionToken(login.session);
  } catch (error) {
    if (!(error instanceof ApiError)) throw error;
    errorMessage = error.message;
  }
  history.replaceState(null, '', `/${location.hash}`);
  return errorMessage;
}
