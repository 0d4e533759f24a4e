import { useState } from 'preact/hooks';
import { authorizationHeader } from './credentials.js';
import { drafts, unsavedDrafts } from './objects/drafts.js';
import { sessionError, signOut } from './session.js';
import { browserCluster } from './tab/browser-cluster.js';
import { Dialog } from './ui/dialog.js';
import { Icon } from './ui/icon.js';
import { Logo } from './ui/logo.js';
import { Notice } from './ui/notice.js';

const signOutIcon = 'M10 4H5v16h5M15 8l4 4-4 4M19 12H9';

const draftTitles = () => unsavedDrafts.value.map(({ title }) => title).join(', ');

export function SignIn() {
  return (
    <main class="sign-in">
      <Logo />
      <h1>Sign in</h1>
      <p>Run this command to get a sign-in link. The link works once and expires after five minutes.</p>
      <pre>./kubelab dashboard</pre>
      <p>With an installed package:</p>
      <pre>npx --no kubelab dashboard</pre>
      <p class="muted">Or open the dashboard over HTTPS with a client certificate issued by the cluster.</p>
      {sessionError.value === '' ? null : (
        <Notice tone="bad" title="You are not signed in">
          {sessionError.value}
        </Notice>
      )}
      {unsavedDrafts.value.length === 0 ? null : (
        <Notice tone="warn" title={`You have not applied your edit of ${draftTitles()}`}>
          To continue it here, open a link for the same user in another tab.
        </Notice>
      )}
    </main>
  );
}

/** A browser that sends a client certificate has no session to end, and neither has a cluster in a tab. */
export function SignOutButton() {
  const [isConfirming, setConfirming] = useState(false);
  if (browserCluster.value !== undefined || authorizationHeader().authorization === undefined) return null;
  const discardAndSignOut = () => {
    drafts.value = new Map();
    return signOut();
  };
  return (
    <>
      <button
        type="button"
        class="button button-quiet button-small nav-sign-out"
        title="Sign out"
        onClick={() => (unsavedDrafts.value.length === 0 ? void discardAndSignOut() : setConfirming(true))}
      >
        <Icon path={signOutIcon} />
        Sign out
      </button>
      {isConfirming ? (
        <Dialog
          title="Sign out?"
          actionLabel="Discard and sign out"
          danger
          onAction={discardAndSignOut}
          onClose={() => setConfirming(false)}
        >
          <p>You have not applied your edit of {draftTitles()}.</p>
        </Dialog>
      ) : null}
    </>
  );
}
