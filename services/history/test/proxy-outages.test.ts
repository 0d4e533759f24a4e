// Tests what reports conclude from the failures and counts of proxies. Times are in seconds.

import { recoveryText } from '@kubelab/history/incident-text';
import type { StepRecord } from '@kubelab/telemetry';
import t from 'tap';
import { apiStall, atSecond, components, createStep, impactOf, incidentReports } from './evidence.js';
import { createTraffic } from './traffic.js';

const shortage = (name: string, from: number, to: number) =>
  createStep(from, name, 'machine.overloaded', { untilMs: atSecond(to) });

t.test('a load balancer is down from the stop signal, and maybe for longer on a busy machine', async (t) => {
  const restart = [
    createStep(0, 'load-balancer-0', 'component.stopping'),
    createStep(2, 'load-balancer-0', 'component.ended'),
    createStep(9, 'load-balancer-0', 'component.started'),
    createStep(10, 'load-balancer-0', 'component.ready'),
  ];
  const textsOf = (steps: readonly StepRecord[]) =>
    incidentReports(steps, [], { components: [...components, 'load-balancer-0'] }).flatMap((incident) => [
      incident.effect.impact[0],
      recoveryText({ id: 1, ...incident }),
    ]);
  t.strictSame(textsOf(restart), ['Published Services were unreachable for 10.0 s.', '10.0 s']);
  t.strictSame(textsOf([...restart, shortage('node-1', 5, 7)]), [
    'Published Services were unreachable for at least 10.0 s.',
    'at least 10.0 s',
  ]);
});

t.test('connections that fail at the API endpoint while others succeed are no stall', async (t) => {
  const steps = [createStep(0, 'apiserver-1', 'component.silent'), ...apiStall(0, 13, ['apiserver-1'])];
  const mixed = (from: number, to: number) => createTraffic(from, to, { failed: 2, succeeded: 3 });
  const [partial] = incidentReports(steps, [], { apiConnections: mixed(0, 9) });
  t.strictSame(partial?.effect.noWrites, []);
  t.match(impactOf(partial), /^API writes stalled through apiserver-1 .* another apiserver kept serving/);
  const apiConnections = [...createTraffic(0, 3, { failed: 5 }), ...mixed(3, 9)];
  t.match(impactOf(incidentReports(steps, [], { apiConnections })[0]), 'stalled for 3.0 s');
});

t.test('connections have not surely succeeded if a proxy was starved as the incident began', async (t) => {
  const steps = [createStep(0, 'etcd-raft-0', 'component.ended'), ...apiStall(0, 2)];
  const endpoints = [{ timeMs: atSecond(-100), ready: 3 }];
  const services = [{ service: 'default/echo', endpoints, connections: createTraffic(-5, 200) }];
  t.match(impactOf(incidentReports(steps, services)[0]), 'connections succeeded');
  t.match(
    impactOf(incidentReports([shortage('kube-proxy-1', -2, 1), ...steps], services)[0]),
    'the impact on clients is unknown',
  );
});
