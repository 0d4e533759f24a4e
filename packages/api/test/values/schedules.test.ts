import t from 'tap';
import { knownKind } from '../../src/index.js';
import { validationErrors } from '../support.js';

const jobPodTemplate = { spec: { containers: [{ name: 'c', image: 'i' }], restartPolicy: 'Never' } };

t.test('validation of CronJob schedules', async (t) => {
  const scheduleErrors = (schedule: string) =>
    validationErrors(knownKind('batch', 'v1', 'CronJob'), {
      metadata: { name: 'x' },
      spec: { schedule, jobTemplate: { spec: { template: jobPodTemplate } } },
    }).map((message) => message.replace(/^spec.schedule: Invalid value: ".*?": /, ''));
  for (const schedule of [
    '* * * * *',
    '0 0 1 1 0',
    '*/15 8-18/2 ? JAN-mar,dec mon-FRI',
    '59 23 31 12 6',
    '5/10 * * * *',
    '@yearly',
    '@every 1h30m',
  ])
    t.strictSame(scheduleErrors(schedule), [], schedule);
  const invalidCases = [
    ['x * * * *', 'failed to parse int from x: strconv.Atoi: parsing "x": invalid syntax'],
    ['* 24 * * *', 'end of range (24) above maximum (23): 24'],
    ['* * 0 * *', 'beginning of range (0) below minimum (1): 0'],
    ['* * * * 7', 'end of range (7) above maximum (6): 7'],
    ['30-10 * * * *', 'beginning of range (30) beyond end of range (10): 30-10'],
    ['*/0 * * * *', 'step of range should be a positive number: */0'],
    ['1/2/3 * * * *', 'too many slashes: 1/2/3'],
    ['1-2-3 * * * *', 'too many hyphens: 1-2-3'],
    ['@never', 'unrecognized descriptor: @never'],
  ] as const;
  for (const [schedule, message] of invalidCases) t.strictSame(scheduleErrors(schedule), [message]);
});
