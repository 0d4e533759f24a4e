import type { Metrics } from '@kubelab/telemetry';
import type { World } from '@kubelab/world';
import type { AdmissionObserver } from '../../admission/contract.js';
import type { RuleTimer } from '../../crd/custom-kind.js';
import type { UserInfo } from '../../request/scope.js';

const admissionBuckets = [0.005, 0.025, 0.1, 0.5, 1, 2.5];
const policyBuckets = [0.0000005, 0.001, 0.01, 0.1, 1];
const celRuleBuckets = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10];

/**
 * Metrics of authentication, authorization and admission, with kube-apiserver's names
 * (https://kubernetes.io/docs/reference/instrumentation/metrics/).
 */
export class AccessMetrics {
  readonly #authenticationAttempts;
  readonly #authorizationDecisions;
  /** Measures the admission plugins. */
  readonly admission: AdmissionObserver;
  /** Measures the CEL validation rules of CRDs. */
  readonly timeRules: RuleTimer;

  constructor({ clock }: Pick<World, 'clock'>, metrics: Metrics) {
    this.#authenticationAttempts = metrics.counter(
      'authentication_attempts',
      'Number of authentication attempts by result.',
      ['result'],
    );
    this.#authorizationDecisions = metrics.counter(
      'apiserver_authorization_decisions_total',
      'Number of authorization decisions. An authorizer without an opinion is not counted.',
      ['type', 'name', 'decision'],
    );
    this.admission = admissionObserver(clock, metrics);
    this.timeRules = ruleTimer(clock, metrics);
  }

  /** Counts the result of an authentication and returns it. */
  async countAuthentication(pendingUser: Promise<UserInfo | undefined>): Promise<UserInfo | undefined> {
    try {
      const user = await pendingUser;
      this.#authenticationAttempts.add({ result: user === undefined ? 'failure' : 'success' });
      return user;
    } catch (error) {
      this.#authenticationAttempts.add({ result: 'error' });
      throw error;
    }
  }

  /** Counts an allowed request. Authorizers here never deny: they allow, or have no opinion. */
  countAllowed(authorizer: 'Node' | 'RBAC'): void {
    this.#authorizationDecisions.add({
      type: authorizer,
      name: authorizer.toLowerCase(),
      decision: 'allowed',
    });
  }
}

function admissionObserver(clock: World['clock'], metrics: Metrics): AdmissionObserver {
  const stepLabels = ['type', 'operation', 'rejected'];
  const durationHistogram = (part: string, labels: readonly string[], buckets = admissionBuckets) =>
    metrics.histogram(
      `apiserver_admission_${part}_admission_duration_seconds`,
      `Time of each admission ${part}.`,
      labels,
      buckets,
    );
  const pluginDurations = durationHistogram('controller', ['name', ...stepLabels]);
  const phaseDurations = durationHistogram('step', stepLabels);
  const webhookDurations = durationHistogram(
    'webhook',
    ['name', ...stepLabels],
    [...admissionBuckets, 10, 25],
  );
  const checkPrefix = 'apiserver_validating_admission_policy_check';
  const checkLabels = ['policy', 'policy_binding', 'error_type', 'enforcement_action'];
  const checkCounter = metrics.counter(
    `${checkPrefix}_total`,
    'Failed validations of policies.',
    checkLabels,
  );
  const checkDurations = metrics.histogram(
    `${checkPrefix}_duration_seconds`,
    'Time of policies with a failed validation.',
    checkLabels,
    policyBuckets,
  );
  return {
    clock,
    pluginRecorder: (labels) => pluginDurations.observer(labels),
    phaseRecorder: (labels) => phaseDurations.observer(labels),
    recordWebhookCall: (labels, seconds) => webhookDurations.observe(labels, seconds),
    recordPolicyFailure: (labels, seconds) => {
      checkCounter.add(labels);
      checkDurations.observe(labels, seconds);
    },
  };
}

function ruleTimer(clock: World['clock'], metrics: Metrics): RuleTimer {
  const durationHistogram = (step: string) =>
    metrics.histogram(
      `apiserver_cel_${step}_duration_seconds`,
      `Time for the ${step} of a custom resource's validation rules.`,
      [],
      celRuleBuckets,
    );
  const histogramByStep = {
    compilation: durationHistogram('compilation'),
    evaluation: durationHistogram('evaluation'),
  };
  return (step, work) => {
    const startedAtMs = clock.monotonicMs();
    const result = work();
    histogramByStep[step].observe({}, (clock.monotonicMs() - startedAtMs) / 1000);
    return result;
  };
}
