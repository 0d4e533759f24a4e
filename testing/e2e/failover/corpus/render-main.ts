// Writes the sample applications of the failover corpus (README.md) as scenario folders. By default, writes
// every flawed application and its twin, which is the same application without the mistake.
import { join } from 'node:path';
import { mistakes, renderApplication, writeScenario } from './corpus.js';

const [outputFolder, ...applicationNames] = process.argv.slice(2);
if (outputFolder === undefined) throw new Error('usage: render-main.js FOLDER [NAME...]');
for (const name of applicationNames.length > 0
  ? applicationNames
  : new Set(mistakes.flatMap(({ name, twin }) => [name, twin])))
  process.stdout.write(`${writeScenario(renderApplication(name), join(outputFolder, name))}\n`);
