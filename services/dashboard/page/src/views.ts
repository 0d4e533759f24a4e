import type { MenuEntry, View } from './view.js';

/** The dashboard's navigation menu, which also defines the route of each view. */
export const menu: readonly MenuEntry[] = [
  {
    title: 'Learn',
    tooltip: 'How does Kubernetes work?',
    icon: 'M12 7c-2-2-5-2-8-2v13c3 0 6 0 8 2 2-2 5-2 8-2V5c-3 0-6 0-8 2Zm0 0v13',
    views: [
      {
        path: '/course',
        title: 'Course',
        isForOperators: true,
        load: () => import('./learn/course-view.js'),
      },
      {
        path: '/exercises',
        title: 'Exercises',
        requiredService: 'the chaos service',
        isForOperators: true,
        load: () => import('./learn/exercises-view.js'),
      },
      {
        path: '/labs',
        title: 'Labs',
        requiredService: 'the chaos service',
        isForOperators: true,
        load: () => import('./learn/labs-view.js'),
      },
      {
        path: '/start',
        title: 'First steps',
        needsBrowserCluster: true,
        isForOperators: true,
        load: () => import('./live/topology/topology-view.js'),
      },
    ],
  },
  {
    title: 'Topology',
    tooltip: 'What is happening right now?',
    icon: 'M12 3.5a2 2 0 1 0 0 4 2 2 0 0 0 0-4ZM5 16.5a2 2 0 1 0 0 4 2 2 0 0 0 0-4Zm14 0a2 2 0 1 0 0 4 2 2 0 0 0 0-4ZM11 7.3 6 16.7m7-9.4 5 9.4M7 18.5h10',
    views: [
      {
        path: '/',
        title: 'Topology',
        isForOperators: true,
        load: () => import('./live/topology/topology-view.js'),
      },
    ],
  },
  {
    title: 'Objects',
    tooltip: 'What runs here, and where?',
    icon: 'M4 5.5h16v4H4zM4 14.5h16v4H4zM7.5 7.5h.01M7.5 16.5h.01M11 7.5h6M11 16.5h6',
    views: [
      { path: '/objects', title: 'Objects', load: () => import('./objects/objects-view.js') },
      { path: '/workloads', title: 'Workloads', load: () => import('./objects/workloads-view.js') },
      { path: '/nodes', title: 'Nodes', load: () => import('./objects/nodes-view.js') },
      {
        path: '/why',
        title: 'Scheduler: why?',
        isForOperators: true,
        load: () => import('./objects/why-view.js'),
      },
    ],
  },
  {
    title: 'Traces',
    tooltip: 'Who changed what, and what followed?',
    icon: 'M3 5h8M7 10h10M11 15h6M13 20h8',
    views: [
      {
        path: '/traces',
        title: 'Traces',
        requiredService: 'the history service',
        isForOperators: true,
        load: () => import('./live/traces/traces-view.js'),
      },
      {
        path: '/history',
        title: 'Time travel',
        requiredService: 'the history service',
        load: () => import('./objects/history/history-view.js'),
      },
      { path: '/recording', title: 'Recording', load: () => import('./live/recording/recording-view.js') },
    ],
  },
  {
    title: 'Failures',
    tooltip: 'What happens when something breaks?',
    icon: 'M13 2 5 13h6l-1 9 9-12h-6l1-8Z',
    views: [
      {
        path: '/chaos',
        title: 'Chaos',
        requiredService: 'the chaos service',
        isForOperators: true,
        load: () => import('./live/chaos/chaos-view.js'),
      },
      {
        path: '/incidents',
        title: 'Incidents',
        requiredService: 'the history service',
        isForOperators: true,
        load: () => import('./incidents/incidents-view.js'),
      },
    ],
  },
  {
    title: 'Monitor',
    tooltip: 'What do pods and components log, and which resources do they use?',
    icon: 'M4 4v16h16M7.5 15l4-5 3 3 5-7',
    views: [
      {
        path: '/logs',
        title: 'Logs',
        requiredService: 'the history service',
        load: () => import('./logs/logs-view.js'),
      },
      {
        path: '/usage',
        title: 'Usage',
        requiredService: 'the history service',
        load: () => import('./usage/usage-view.js'),
      },
    ],
  },
  {
    title: 'Raft',
    tooltip: 'How do the etcd members reach consensus?',
    icon: 'M4 6h16M4 12h16M4 18h16M9 4v4M15 10v4M12 16v4',
    views: [
      {
        path: '/raft',
        title: 'Raft',
        requiredService: 'an etcd cluster',
        isForOperators: true,
        load: () => import('./live/raft/raft-view.js'),
      },
    ],
  },
];

const views = menu.flatMap((entry) => entry.views);

/** Returns the view with the longest matching path. */
export function findView(path: string): View | undefined {
  const matches = views.filter(
    (view) => view.path === path || (view.path !== '/' && path.startsWith(`${view.path}/`)),
  );
  return matches.sort((a, b) => b.path.length - a.path.length)[0];
}
