// Prints the scores of the replay corpus, shows the causes of a recording, or adds a recording (README.md).
import { loadRecording, readReportFolder, replay, saveRecording } from './recording.js';
import { isExact, labelOf, parts, scorePart, totalOf } from './score.js';

const [command, name, folder] = process.argv.slice(2);
const print = (text: string) => process.stdout.write(`${text}\n`);

if (command === 'add' && name !== undefined && folder !== undefined) {
  const recording = readReportFolder(folder);
  saveRecording(name, recording);
  for (const { result, failure } of recording.rows) if (failure) print(`${name}: label the row ${result.id}`);
} else if (command === 'show' && name !== undefined) {
  for (const { id, causes = [] } of replay(loadRecording(name))) {
    print(id);
    for (const cause of causes)
      print(`  ${labelOf(cause)} (${cause.certainty}): ${cause.symptom} ${cause.evidence}`);
  }
} else if (command === undefined) {
  for (const part of parts) {
    const rows = scorePart(part);
    print(`${part}, ${rows.length} rows: ${JSON.stringify(totalOf(rows))}`);
    // The details of the other part would invite tuning.
    if (part === 'tuning')
      for (const { recording, row, expected, reported } of rows.filter((item) => !isExact(item)))
        print(`  ${recording}, ${row.id}: expected ${expected.join(' ')}, got ${reported.join(' ')}`);
  }
} else {
  process.stderr.write('usage: main.js [show RECORDING | add RECORDING REPORT-FOLDER]\n');
  process.exitCode = 2;
}
