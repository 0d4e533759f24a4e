import type { NodeFilter, NodeScorer, Plugin } from './contract.js';
import type { Profile } from './profile.js';

/**
 * The milliseconds spent in a scheduling cycle, keyed by plugin and extension point, such as
 * `NodePorts/filter`.
 */
export type PluginTimes = Map<string, number>;

/**
 * Wraps a profile's plugins so that the time spent in preFilter, filter, preScore and score is added to
 * `times`. Used for scheduling cycles that are traced.
 */
export function timedProfile(profile: Profile, now: () => number, times: PluginTimes): Profile {
  const wrappers = new Map<Plugin, Plugin>();
  const wrapPlugin = (plugin: Plugin): Plugin => {
    const wrapper = wrappers.get(plugin) ?? timedPlugin(plugin, now, times);
    wrappers.set(plugin, wrapper);
    return wrapper;
  };
  const { plugins } = profile;
  const [preFilter, filter] = [plugins.preFilter.map(wrapPlugin), plugins.filter.map(wrapPlugin)];
  const [preScore, score] = [plugins.preScore.map(wrapPlugin), plugins.score.map(wrapPlugin)];
  return { ...profile, plugins: { ...plugins, preFilter, filter, preScore, score } };
}

function timedPlugin(plugin: Plugin, now: () => number, times: PluginTimes): Plugin {
  const { name } = plugin;
  const measure = <T>(point: string, work: () => T): T => {
    const startedAtMs = now();
    const result = work();
    const key = `${name}/${point}`;
    times.set(key, (times.get(key) ?? 0) + now() - startedAtMs);
    return result;
  };
  const timedFilter = (filter: NodeFilter): NodeFilter => ({
    filter: (node) => measure('filter', () => filter.filter(node)),
    ...(filter.addPod === undefined ? {} : { addPod: (pod, node) => filter.addPod?.(pod, node) }),
    ...(filter.removePod === undefined ? {} : { removePod: (pod, node) => filter.removePod?.(pod, node) }),
  });
  const timedScorer = (scorer: NodeScorer): NodeScorer => ({
    score: (node) => measure('score', () => scorer.score(node)),
    ...(scorer.normalize === undefined
      ? {}
      : { normalize: (scores) => measure('score', () => scorer.normalize?.(scores)) }),
  });
  return {
    name,
    ...(plugin.preFilter === undefined
      ? {}
      : {
          preFilter: (pod, snapshot) => {
            const result = measure('preFilter', () => plugin.preFilter?.(pod, snapshot));
            if (result === undefined || 'refused' in result || result.filter === undefined) return result;
            return { ...result, filter: timedFilter(result.filter) };
          },
        }),
    ...(plugin.preScore === undefined
      ? {}
      : {
          preScore: (pod, nodes, snapshot) => {
            const scorer = measure('preScore', () => plugin.preScore?.(pod, nodes, snapshot));
            return scorer === undefined ? undefined : timedScorer(scorer);
          },
        }),
  };
}
