import type { View } from '../view.js';

/** The views of the cluster's objects, in the order of the navigation. */
export const objectViews: readonly View[] = [
  {
    path: '/objects',
    title: 'Objects',
    group: 'Cluster',
    icon: 'M4 5.5h16v4H4zM4 14.5h16v4H4zM7.5 7.5h.01M7.5 16.5h.01M11 7.5h6M11 16.5h6',
    load: () => import('./objects-view.js'),
  },
  {
    path: '/workloads',
    title: 'Workloads',
    group: 'Cluster',
    icon: 'M12 3.5 20 8v8l-8 4.5L4 16V8zM4 8l8 4.5L20 8M12 12.5v8',
    load: () => import('./workloads-view.js'),
  },
  {
    path: '/nodes',
    title: 'Nodes',
    group: 'Cluster',
    icon: 'M4.5 4.5h15v6h-15zM4.5 13.5h15v6h-15zM8 7.5h.01M8 16.5h.01M12 7.5h4M12 16.5h4',
    load: () => import('./nodes-view.js'),
  },
  {
    path: '/history',
    title: 'Time travel',
    needs: 'the history service',
    group: 'Cluster',
    icon: 'M4.5 12a7.5 7.5 0 1 1 2.3 5.4M4.5 12l-2-2m2 2 2-2M12 8v4.5l3 1.8',
    load: () => import('./history/history-view.js'),
  },
  {
    path: '/why',
    title: 'Scheduler: why?',
    group: 'Cluster',
    icon: 'M4.5 4.5h15v15h-15zM4.5 9.5h15M4.5 14.5h15M9.5 4.5v15M14.5 4.5v15',
    load: () => import('./why-view.js'),
  },
];
