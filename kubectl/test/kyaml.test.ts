import { readFileSync } from 'node:fs';
import { parseFirstDocument } from '@kubelab/api';
import t from 'tap';
import { kyamlOutput } from '../src/kyaml-output.js';

const readFixture = (name: string) => readFileSync(new URL(`../../test/${name}`, import.meta.url), 'utf8');

// kubectl 1.34.3 printed the expected text: KUBECTL_KYAML=true kubectl label --local -f FILE x- -o kyaml
t.test("KYAML output matches kubectl's output, and parses back to the same object", async (t) => {
  const input = JSON.parse(readFixture('kyaml-input.json'));
  t.equal(`${kyamlOutput(input)}\n`, readFixture('kyaml-expected.txt'));
  for (const value of [input, { makefile: 'all:\n\techo\r\n \n' }])
    t.strictSame(parseFirstDocument(kyamlOutput(value)), value);
});
