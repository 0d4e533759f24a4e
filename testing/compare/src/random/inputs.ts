import { thingsPath } from '../scenarios/api/custom.js';
import {
  crdVersion,
  createCrd,
  freeFormSchema,
  headerOfThing,
  joinSteps,
} from '../scenarios/registry/script-fragments.js';
import { type RandomChoice, repeat } from './pick.js';

/*
 * Generates comparison scripts of random, often malformed patches and selectors. All generated steps are
 * reads or dry runs, so a difference can be reproduced from one step alone. `pick` returns one of its
 * arguments at random, so repeating an argument makes it more likely. `Thing` is the test's custom kind.
 */

const inputCount = 150;

export function generatePatchScript(pick: RandomChoice): string {
  const pickKey = () =>
    pick('a', 'b', 'none', 'a~1b', '~', '~0', '', '0', '1', '-', '-1', '-3', '-4', '3', '01', '+1');
  const pickPath = () =>
    pick('/spec/d', '/spec/d', '/spec/d', 'x/spec/d', 'spec/d') +
    pick('', '/list', '/list', '/map', '/list/-1') +
    pick('', `/${pickKey()}`, `/${pickKey()}`, `/${pickKey()}`);
  const pickValue = () => pick<unknown>(1, 2, 'a', {}, [], { a: 1 }, [{ a: null }], { a: { b: null } });
  const pickOperation = () => ({
    op: pick('add', 'add', 'remove', 'replace', 'move', 'copy', 'test', pick('add', 'Add')),
    path: pickPath(),
    from: pickPath(),
    value: pickValue(),
  });
  const pickPatchStep = () =>
    pick(true, true, true, false)
      ? `JSON ${thingsPath}/a?dryRun=All ${JSON.stringify(repeat(pick(1, 1, 2), pickOperation))}`
      : `MERGE ${thingsPath}/a?dryRun=All ${JSON.stringify({ spec: { d: { [pick('a', 'b', 'list', 'map')]: pick(null, pickValue(), pickValue()) } } })}`;
  return `
    ${createCrd(crdVersion('v1', `d: {${freeFormSchema}}`))}
    POST ${thingsPath} {${headerOfThing('a')}, spec: {d: {a: 1, list: [1, 2, {a: 1}], map: {a: 1, a/b: 2, '~': a, b: null}}}}
    MERGE ${thingsPath}/a {metadata: {managedFields: [{}]}}
    ${joinSteps(repeat(inputCount, pickPatchStep))}`;
}

export function generateSelectorScript(pick: RandomChoice): string {
  const pickWord = () =>
    pick('a', 'b', '1', '01', '', '', 'in', '-1', 'a b', '99999999999999999999', '\u00a0');
  const pickStrayCharacter = () =>
    pick('', '', '', '', ' ', pick('!', '(', ')', ',', '=', '\\', '\\,', '\t'));
  const pickLabelTerm = () =>
    pick('a', 'a', 'b', '!a', 'a.io/c', pickWord()) +
    pick(
      '',
      pick('=', '==', '!=', '>', '<', ' = ') + pickWord(),
      `${pick(' in ', ' notin')}(${repeat(pick(1, 2, 3, 4), pickWord)}${pick(')', ')', ')', '')}`,
    );
  const pickFieldTerm = () =>
    pick('metadata.name', 'metadata.name', 'type', 'a!b', '') +
    pickStrayCharacter() +
    pick('=', '==', '!=', '!=', '') +
    pickWord();
  const pickListStep = () => {
    const [parameterName, pickTerm] = pick<[string, () => string]>(
      ['labelSelector', pickLabelTerm],
      ['labelSelector', pickLabelTerm],
      ['fieldSelector', pickFieldTerm],
    );
    return `GET v1/secrets?${parameterName}=${encodeURIComponent(repeat(pick(1, 1, 2), () => pickTerm() + pickStrayCharacter()).join(','))}`;
  };
  return `
    POST v1/secrets {metadata: {name: a, labels: {a: '1', b: ''}}, type: a}
    POST v1/secrets {metadata: {name: b, labels: {a: in, b: '2', a.io/c: a}}}
    ${joinSteps(repeat(2 * inputCount, pickListStep))}`;
}
