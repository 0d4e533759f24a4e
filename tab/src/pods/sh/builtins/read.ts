import type { Task } from '../../system/contract.js';
import { enforceLengthLimit, ProgramError } from '../../system/errors.js';
import { Options } from '../../system/options.js';
import { rejectIfKilled } from '../../system/task.js';
import { defaultSeparators, joinPieces, type Piece, splitFields } from '../fields.js';
import { setDefinition } from '../state.js';
import type { Builtin } from './contract.js';

/** The `read` builtin of the simulated shell: reads a line from stdin and splits it into variables. */
export const read: Builtin = async (task, args) => {
  // The builtin accepts -r, and -p with a value.
  const options = new Options(args, 'r p=', { endAtWord: true });
  const variableNames = options.positionals;
  const invalidName = variableNames.find((name) => !/^[A-Za-z_]\w*$/.test(name));
  if (invalidName !== undefined)
    throw new ProgramError(`read: '${invalidName}' is not a valid variable name`);
  if (options.has('p')) task.stderr(options.text('p') ?? '');
  const { pieces, isComplete } = await rejectIfKilled(task.signal, readLine(task, options.has('r')));
  if (variableNames.length === 0) setDefinition(task.env, 'REPLY', joinPieces(pieces));
  const separators = task.env.get('IFS') ?? defaultSeparators;
  const fields = splitFields(pieces, separators);
  for (const [index, name] of variableNames.entries()) {
    const field = fields[index];
    const takesRest =
      field !== undefined && index === variableNames.length - 1 && fields.length > variableNames.length;
    const value = takesRest
      ? trimEnd(joinPieces(pieces).slice(field.start), separators)
      : joinPieces(field?.pieces ?? []);
    setDefinition(task.env, name, value);
  }
  return isComplete ? 0 : 1;
};

/**
 * Without `-r` (`isRaw`), a backslash escapes the next character or continues the line. Escaped characters
 * become 'quoted' pieces, which field splitting leaves intact.
 */
async function readLine(task: Task, isRaw: boolean): Promise<{ pieces: Piece[]; isComplete: boolean }> {
  let line = '';
  let isComplete = false;
  for await (const text of task.stdin) {
    line = enforceLengthLimit(line + text);
    isComplete = line.endsWith('\n') && (isRaw || !/(?<!\\)(\\\\)*\\\n$/.test(line));
    if (isComplete) break;
  }
  if (isComplete) line = line.slice(0, -1);
  if (isRaw) return { pieces: [{ kind: 'expanded', text: line }], isComplete };
  const pieces = (line.match(/\\.?|[^\\]+/gs) ?? [])
    .filter((text) => text !== '\\\n' && text !== '\\')
    .map(
      (text): Piece =>
        text.startsWith('\\') ? { kind: 'quoted', text: text.slice(1) } : { kind: 'expanded', text },
    );
  return { pieces, isComplete };
}

/** Removes trailing white space that is in IFS. */
function trimEnd(text: string, separators: string): string {
  const blanks = [...defaultSeparators].filter((blank) => separators.includes(blank));
  let end = text.length;
  while (blanks.includes(text.charAt(end - 1))) end -= 1;
  return text.slice(0, end);
}
