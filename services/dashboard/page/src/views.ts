import { objectViews } from './objects/views.js';
import type { View } from './view.js';

/** In the order of the navigation. */
export const views: readonly View[] = [
  {
    path: '/',
    title: 'Topology',
    group: 'Live',
    icon: 'M12 3.5a2 2 0 1 0 0 4 2 2 0 0 0 0-4ZM5 16.5a2 2 0 1 0 0 4 2 2 0 0 0 0-4Zm14 0a2 2 0 1 0 0 4 2 2 0 0 0 0-4ZM11 7.3 6 16.7m7-9.4 5 9.4M7 18.5h10',
    load: () => import('./live/topology/topology-view.js'),
  },
  {
    path: '/raft',
    title: 'Raft',
    needs: 'a store with Raft members',
    group: 'Live',
    icon: 'M4 6h16M4 12h16M4 18h16M9 4v4M15 10v4M12 16v4',
    load: () => import('./live/raft/raft-view.js'),
  },
  {
    path: '/traces',
    title: 'Traces',
    needs: 'the history service',
    group: 'Live',
    icon: 'M3 5h8M7 10h10M11 15h6M13 20h8',
    load: () => import('./live/traces/traces-view.js'),
  },
  {
    path: '/chaos',
    title: 'Chaos',
    needs: 'the chaos service',
    group: 'Live',
    icon: 'M13 2 5 13h6l-1 9 9-12h-6l1-8Z',
    load: () => import('./live/chaos/chaos-view.js'),
  },
  {
    path: '/incidents',
    title: 'Incidents',
    needs: 'the history service',
    group: 'History',
    icon: 'M12 4 3 19.5h18L12 4Zm0 6v4.5m0 2.5h.01',
    load: () => import('./incidents/incidents-view.js'),
  },
  {
    path: '/logs',
    title: 'Logs',
    needs: 'the history service',
    group: 'History',
    icon: 'M5 5h14M5 9.5h9M5 14h14M5 18.5h6',
    load: () => import('./logs/logs-view.js'),
  },
  {
    path: '/usage',
    title: 'Usage',
    needs: 'the history service',
    group: 'History',
    icon: 'M4 4v16h16M7.5 15l4-5 3 3 5-7',
    load: () => import('./usage/usage-view.js'),
  },
  ...objectViews,
  {
    path: '/recording',
    title: 'Recording',
    group: 'Offline',
    icon: 'M12 3a9 9 0 1 0 0 18 9 9 0 0 0 0-18Zm-2 5.5 6 3.5-6 3.5v-7Z',
    load: () => import('./live/recording/recording-view.js'),
  },
];

/** Returns the view with the longest matching path. */
export function viewOf(path: string): View | undefined {
  const matches = views.filter(
    (view) => view.path === path || (view.path !== '/' && path.startsWith(`${view.path}/`)),
  );
  return matches.sort((a, b) => b.path.length - a.path.length)[0];
}
