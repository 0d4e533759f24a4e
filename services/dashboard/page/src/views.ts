import { objectViews } from './objects/views.js';
import type { View } from './view.js';

/** In the order of the navigation. */
export const views: readonly View[] = [
  {
    path: '/start',
    title: 'First steps',
    isOnlyInTab: true,
    group: 'Learn',
    icon: 'M6 21V4m0 1h12l-3 4 3 4H6',
    load: () => import('./live/topology/topology-view.js'),
  },
  {
    path: '/course',
    title: 'Course',
    group: 'Learn',
    icon: 'M12 7c-2-2-5-2-8-2v13c3 0 6 0 8 2 2-2 5-2 8-2V5c-3 0-6 0-8 2Zm0 0v13',
    load: () => import('./learn/course-view.js'),
  },
  {
    path: '/exercises',
    title: 'Exercises',
    needs: 'the chaos service',
    group: 'Learn',
    icon: 'M20 7.5a5 5 0 0 1-6.7 6L7 20l-3-3 6.5-6.3a5 5 0 0 1 6-6.7l-3 3.5 3 3z',
    load: () => import('./learn/exercises-view.js'),
  },
  {
    path: '/labs',
    title: 'Labs',
    needs: 'the chaos service',
    group: 'Learn',
    icon: 'M9 4h6m-5 0v6L4.5 20h15L14 10V4M7.5 15h9',
    load: () => import('./learn/labs-view.js'),
  },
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
