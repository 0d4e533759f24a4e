// Compares how Kubernetes and kubelab parse randomly generated quantities, durations and cron schedules.

import { isObject, parseQuantity } from '@kubelab/api';
import { createSimulation, type Random } from '@kubelab/world';
import type { ApiResult, Request, Scenario } from '../../contract.js';

/** The number of inputs generated for each scenario. */
const inputCount = Number(process.env.COMPARE_VALUES ?? 400);
const containers = [{ name: 'c', image: 'i' }];

/** Picks one of the `|`-separated choices. */
function pick(random: Random, choices: string): string {
  const texts = choices.split('|');
  return texts[random.int(texts.length)] ?? '';
}

const pickWeighted = (random: Random, usualChoices: string, rareChoices: string) =>
  pick(random, random.int(10) === 0 ? rareChoices : usualChoices);
const repeat = (length: number, make: () => string) => Array.from({ length }, make);

function pickDecimal(random: Random): string {
  const integerPart = pickWeighted(
    random,
    `0|1|5|1000|1024|${random.int(5_000)}`,
    '|007|9223372036854775807|9223372036854775808',
  );
  return (
    integerPart +
    pickWeighted(random, `|||.5|.${random.int(10_000)}`, '.|.000|.0000000001|.99999999999999999999|.1.2|,5')
  );
}

const pickSign = (random: Random) => pickWeighted(random, '', '-|+|-|+|--| ');

function pickQuantity(random: Random): string {
  const suffix = pickWeighted(
    random,
    '|n|u|m|k|M|G|T|P|Ki|Mi|Gi|Ti|Pi|Ei|e3|E2|e-2|e+10|e-12',
    'K|ki|mi|MB| Gi|e|e1.5|Gi1|-1|e003|i|%',
  );
  return pickSign(random) + pickDecimal(random) + suffix;
}

function pickDuration(random: Random): string {
  const pickPart = () =>
    pickDecimal(random) + pickWeighted(random, 'ns|us|µs|μs|ms|s|m|h', '|d|S| s|min|s |é|"|constructor');
  return pickSign(random) + repeat(1 + random.int(2), pickPart).join('');
}

function pickSchedule(random: Random): string {
  const pickValue = () =>
    pickWeighted(random, '1|2|3|5|6', '0|7|13|24|32|60|jan|DEC|sun|Fri|L|+1|01||*|1#2|99999999999999999999');
  const pickRange = () =>
    pickWeighted(random, `*|*|?|${pickValue()}|1-${pickValue()}`, `${pickValue()}-${pickValue()}|*-2|1-2-3|`);
  const pickPart = () => pickRange() + pickWeighted(random, '|||/2', '/0|/|/-1|/+2|/100|/jan|/1/2');
  const pickField = () => pickWeighted(random, `*|${pickPart()}`, `${pickPart()},${pickPart()}|,`);
  const fields = repeat(Number(pickWeighted(random, '5', '0|4|6')), pickField).join(
    pickWeighted(random, ' ', '  |\t|\u00a0|\ufeff'),
  );
  return (
    pickWeighted(random, '', ' |TZ=UTC |CRON_TZ=Asia/Tokyo |TZ=Mars |TZ= ') +
    pickWeighted(random, fields, '@daily|@Daily|@hourly |@reboot|@every')
  );
}

function cronJobRequest(text: string, namespace: string): Request {
  const jobTemplate = { spec: { template: { spec: { containers, restartPolicy: 'Never' } } } };
  return {
    path: `/apis/batch/v1/namespaces/${namespace}/cronjobs?dryRun=All`,
    body: { metadata: { name: 'a' }, spec: { schedule: text, jobTemplate } },
    select: errorMessageOrCode,
  };
}

/**
 * Kubernetes returns some quantities exactly as they were sent (docs/reference/differences.md), so such
 * quantities are canonicalized before the comparison.
 */
function capacityRequest(text: string, namespace: string): Request {
  const canonicalize = (value: unknown) => (value === text.trim() ? parseQuantity(value)?.text : value);
  return {
    path: `/apis/storage.k8s.io/v1/namespaces/${namespace}/csistoragecapacities?dryRun=All`,
    body: { metadata: { name: 'a' }, storageClassName: 'a', maximumVolumeSize: text },
    select: (response) =>
      response.code === 201 && isObject(response.body)
        ? canonicalize(response.body.maximumVolumeSize)
        : errorMessageOrCode(response),
  };
}

const errorMessageOrCode = ({ code, body }: ApiResult) =>
  code >= 400 && isObject(body) ? body.message : code;

/**
 * Builds a scenario that sends each generated input as a dry run. `steps` only serves as the key for cached
 * results.
 */
function generateScenario(
  name: string,
  generate: (random: Random) => string,
  buildRequest: typeof cronJobRequest,
): Scenario {
  const { random } = createSimulation({ seed: 1 });
  const texts = [...new Set(repeat(inputCount, () => generate(random)))];
  return {
    name,
    steps: Buffer.from(texts.join()).toString('base64'),
    slow: true,
    async run(session) {
      for (const text of texts)
        await session.request({
          label: JSON.stringify(text),
          method: 'POST',
          ...buildRequest(text, session.namespace),
        });
    },
  };
}

export const valueScenarios: readonly Scenario[] = [
  generateScenario('generated-quantities', pickQuantity, capacityRequest),
  generateScenario('generated-durations', (random) => `@every ${pickDuration(random)}`, cronJobRequest),
  generateScenario('generated-schedules', pickSchedule, cronJobRequest),
];
