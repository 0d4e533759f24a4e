import { computed, useComputed } from '@preact/signals';
import { useEffect, useLayoutEffect, useRef } from 'preact/hooks';
import { HostBanners } from './live/host-banners.js';
import './styles/frame.css';
import { type LazyModule, LazyView, preloadView } from './lazy.js';
import { LabNotice } from './learn/lab-notice.js';
import { firstPage, guidePath, hasOnlyCustomMaterial, isGuideRoute } from './learn/open-guide.js';
import { components, connectLiveData, socketState } from './live/live.js';
import { probedService } from './live/probe/probed-service.js';
import { followIncidents } from './live/recent-incidents.js';
import { ServiceHealth } from './live/service-health.js';
import { lazyComponent } from './live/topology/lazy-component.js';
import { verdict } from './live/verdict.js';
import { browserCluster } from './tab/browser-cluster.js';
import './live/raft/history.js';
import { onSessionTokenChange } from './credentials.js';
import { FirstView } from './first-view.js';
import { ClusterBanner } from './live/cluster-banner.js';
import { followApiHealth } from './objects/api-health.js';
import { DraftsBanner } from './objects/drafts-banner.js';
import { navigate, route } from './router.js';
import { checkSession, session } from './session.js';
import { SignIn, SignOutButton } from './sign-in.js';
import { setTheme, type Theme, theme } from './theme.js';
import { Icon } from './ui/icon.js';
import { Logo } from './ui/logo.js';
import { Notice } from './ui/notice.js';
import type { MenuEntry, View } from './view.js';
import { findView, menu } from './views.js';

/** The guide is the side panel that shows a course chapter, lab or exercise. */
const lazyGuide: LazyModule = { title: 'The guide', load: () => import('./learn/guide.js') };
const lazyStartup: LazyModule = { title: 'The cluster', load: () => import('./workbench/startup.js') };
/** The workbench is the panel with the terminal. It exists only if the cluster runs in the browser. */
const lazyWorkbench: LazyModule = { title: 'The terminal', load: () => import('./workbench/workbench.js') };
const ProbePanel = lazyComponent(async () => (await import('./live/probe/probe-panel.js')).ProbePanel);

/**
 * True while the in-browser cluster is starting or replaying, or after it has failed. Guides remain readable.
 */
const isClusterUnavailable = computed(
  () =>
    browserCluster.value !== undefined &&
    (session.value === undefined || browserCluster.value.phase.value.type !== 'ready'),
);

/** The dashboard's root component: navigation, an optional guide and the current view. */
export function App() {
  useEffect(() => {
    if (browserCluster.value === undefined) return onSessionTokenChange(() => void checkSession());
    preloadView(lazyWorkbench);
    if (location.hash === '') navigate(firstPage, { replace: true });
  }, []);
  useLayoutEffect(() => {
    if (session.value?.operator !== true) return undefined;
    connectLiveData();
    return followIncidents();
  }, [session.value]);
  // The page follows the API's health from the first sign-in on, also across sessions.
  const hasSignedIn = useRef(false);
  hasSignedIn.current ||= Boolean(session.value);
  useLayoutEffect(() => {
    if (hasSignedIn.current && browserCluster.value === undefined) followApiHealth();
  }, [hasSignedIn.current]);
  if (session.value === undefined && browserCluster.value === undefined)
    return <div class="loading" aria-busy="true" />;
  if (session.value === null) return <SignIn />;
  const guideView = guidePath.value === undefined ? undefined : findView(guidePath.value);
  const showsGuide = guideView !== undefined && unavailableNoticeFor(guideView) === undefined;
  return (
    <div class={`frame ${showsGuide ? 'frame-guided' : ''}`}>
      <button type="button" class="skip button" onClick={() => document.getElementById('main')?.focus()}>
        Skip to the content
      </button>
      <Navigation />
      {showsGuide ? (
        <aside class="guide" aria-label="Guide">
          <LazyView view={lazyGuide} />
        </aside>
      ) : null}
      {isClusterUnavailable.value ? (
        <main id="main" class="content startup prose" tabIndex={-1}>
          <LazyView view={lazyStartup} />
        </main>
      ) : (
        <Content />
      )}
      {browserCluster.value === undefined || isClusterUnavailable.value ? null : (
        <LazyView view={lazyWorkbench} />
      )}
    </div>
  );
}

const currentMenuEntry = computed(() => {
  const view = findView(route.value.path);
  return menu.find((entry) => view !== undefined && entry.views.includes(view));
});

/** Returns the link of a menu entry: its first view that is available to this user in this cluster. */
function menuLinkOf({ views }: MenuEntry): string {
  return `#${(views.find((view) => unavailableNoticeFor(view) === undefined) ?? views[0])?.path}`;
}

function Navigation() {
  return (
    <nav class="nav" aria-label="Views">
      <a class="nav-logo" href="#/">
        <Logo />
      </a>
      <ul>
        {menu
          .filter(({ views }) => views.some(isViewPermitted))
          .map((entry) => (
            <li key={entry.title}>
              <a
                href={menuLinkOf(entry)}
                title={entry.tooltip}
                aria-current={currentMenuEntry.value === entry ? 'page' : undefined}
              >
                <Icon path={entry.icon} />
                {entry.title}
              </a>
            </li>
          ))}
      </ul>
      <div class="nav-foot">
        {session.value?.operator === true ? <Health /> : null}
        {socketState.value !== 'connecting' && !isClusterUnavailable.value ? <ServiceHealth /> : null}
        <ThemeSwitch />
        <p class="nav-user" title={session.value?.groups.join(', ')}>
          {session.value?.user}
        </p>
        <SignOutButton />
      </div>
    </nav>
  );
}

/** The verdict of `kubelab status` in short. Screen readers announce its changes. */
function Health() {
  const summary = useComputed(() => {
    if (socketState.value === 'closed') return { tone: 'bad', text: 'Connection lost' };
    const health = verdict.value?.health;
    if (health === undefined) return { tone: 'plain', text: 'Connecting' };
    // dashboard-0 does not list itself, and a cluster in a tab does not have it.
    const count = components.value.length + Number(browserCluster.value === undefined);
    if (health === 'ready') return { tone: 'good', text: `${count} components ready` };
    if (verdict.value?.text.startsWith('may be')) return { tone: 'plain', text: 'Cluster may be degraded' };
    const state = health === 'degraded' ? 'Cluster degraded' : 'Cluster not serving';
    const unreadyNames = components.value.filter(({ ready }) => !ready).map(({ name }) => name);
    const names = unreadyNames.length > 2 ? `${unreadyNames.length} components` : unreadyNames.join(', ');
    return { tone: 'bad', text: names === '' ? state : `${state}: ${names} not ready` };
  });
  return (
    <p class={`health health-${summary.value.tone}`} role="status" aria-live="polite">
      <span class="dot" aria-hidden="true" />
      {summary.value.text}
    </p>
  );
}

const themes: readonly Theme[] = ['system', 'light', 'dark'];

function ThemeSwitch() {
  return (
    <fieldset class="segments" aria-label="Colours">
      {themes.map((name) => (
        <button type="button" key={name} aria-pressed={theme.value === name} onClick={() => setTheme(name)}>
          {name === 'system' ? 'Auto' : name === 'light' ? 'Light' : 'Dark'}
        </button>
      ))}
    </fieldset>
  );
}

function Content() {
  const view = findView(route.value.path);
  useEffect(() => {
    document.title = view === undefined ? 'kubelab' : `${view.title} · kubelab`;
  }, [view]);
  if (view?.path === '/' && !isViewPermitted(view)) return <FirstView />;
  return (
    <main id="main" class="content" tabIndex={-1}>
      <LabNotice />
      <ViewTabs current={view} />
      <HostBanners />
      <ClusterBanner />
      <DraftsBanner />
      {view === undefined ? (
        <NotFound />
      ) : (
        (unavailableNoticeFor(view) ?? <LazyView key={view.path} view={view} />)
      )}
      {probedService.value && <ProbePanel key={probedService.value} service={probedService.value} />}
    </main>
  );
}

/**
 * Tabs for the views of the current menu entry. The tabs are hidden on a guide's route, to leave room for the
 * topology.
 */
function ViewTabs({ current }: { readonly current: View | undefined }) {
  const entry = currentMenuEntry.value;
  if (entry === undefined || entry.views.length === 1 || isGuideRoute.value) return null;
  return (
    <nav class="view-tabs" aria-label={entry.title}>
      {entry.views
        .filter(isViewEnabled)
        .filter(isViewPermitted)
        .map((view) => (
          <a key={view.path} href={`#${view.path}`} aria-current={view === current ? 'page' : undefined}>
            {view.title}
          </a>
        ))}
    </nav>
  );
}

function isViewEnabled(view: View): boolean {
  if (hasOnlyCustomMaterial && ['/start', '/course'].includes(view.path)) return false;
  return view.needsBrowserCluster !== true || browserCluster.value !== undefined;
}

function isViewPermitted(view: View): boolean {
  return (
    view.isForOperators !== true || browserCluster.value !== undefined || session.value?.operator === true
  );
}

function NotFound() {
  return (
    <Notice title="Page not found">
      <a href="#/">Go to the topology</a>
    </Notice>
  );
}

/** Returns a notice if the view is unavailable to this user or in this cluster. */
function unavailableNoticeFor(view: View) {
  if (!isViewEnabled(view)) return <NotFound />;
  if (view.requiredService !== undefined && session.value?.isTestCluster === true)
    return (
      <Notice title={`${view.title}: not available in a test cluster`}>
        This view needs {view.requiredService}. Start a cluster with <code>kubelab up</code> to use it.{' '}
        <a href="#/objects">Go to the objects</a>
      </Notice>
    );
  if (!isViewPermitted(view))
    return (
      <Notice title={`${view.title}: only for operators`}>
        You are {session.value?.user}, and this user is not in the group <code>kubelab:operators</code>.{' '}
        <a href="#/">Go to the objects that you can read</a>
      </Notice>
    );
  return undefined;
}
