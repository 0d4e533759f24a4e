// biome-ignore-all lint/suspicious/noTemplateCurlyInString: the texts are shell syntax
import type { Chooser } from './chooser.js';
import { shellQuote } from './run-script.js';
import { randomInputName, randomRegex } from './text-grammar.js';

/**
 * Returns the setup of each generated script. The function `p` prints its arguments. The variables `a` and
 * `b` hold text, `n` and `m` hold integers, `e` is empty and `u` is not set.
 */
function randomPrelude(choose: Chooser): string {
  const text = () =>
    shellQuote(
      choose.oneOf(
        'a b',
        ' a  b ',
        'a,b,,c',
        ',a , b,',
        'ab.c.d',
        'x:y',
        '*.txt',
        'a*',
        'abcab',
        'a\tb\nc',
        '-n',
      ),
    );
  const args = choose.repeat(0, 3, () => choose.oneOf(text, "''", 'z'), ' ');
  const variables = `a=${text()} b=${text()} n=${choose.integer(-3, 9)} m=${choose.integer(1, 3)} e=`;
  return `p() { printf '<%s>' $# "$@"; echo; }; : > out; ${variables}; set -- ${args}; `;
}

function randomArithmetic(choose: Chooser, depth: number): string {
  const leaf = () => choose.oneWordOf('n m $m e u 0 1 2 7 010 0x1f 4611686018427387904');
  if (depth === 0) return leaf();
  const operand = () => randomArithmetic(choose, depth - 1);
  const binary = () => `${operand()} ${choose.oneWordOf('+ - * + - * < <= > >= == != && ||')} ${operand()}`;
  return choose.oneOf(
    leaf,
    binary,
    binary,
    () => `${operand()} ${choose.oneWordOf('/ %')} ${choose.oneWordOf('m 2 -3')}`,
    () => `${choose.oneWordOf('- ! +')}(${operand()})`,
    () => `(${operand()} ? ${operand()} : ${operand()})`,
    () => `(n ${choose.oneWordOf('= += -= *=')} ${operand()})`,
    () => `(${choose.oneWordOf('n++ n-- ++n --n')})`,
  );
}

function randomPattern(choose: Chooser): string {
  return choose.repeat(1, 3, () =>
    choose.oneWordOf(`* * ? a b . , [ab] [!a] [a-c] [[:space:]] "*" \\? '.' "$b" $e`),
  );
}

function randomExpansion(choose: Chooser): string {
  const name = () => choose.oneWordOf('a a b e u 1 2');
  const fallback = () => choose.oneOf('', 'x', 'x y', '"x  y"', '$b', '"$b"', '*.txt');
  return choose.oneOf(
    () => `\${${name()}}`,
    () => `\${${name()}}`,
    () => `\${#${name()}}`,
    () => `\${${name()}${choose.oneWordOf('- :- + :+')}${fallback()}}`,
    () => `\${${choose.oneWordOf('e u a')}${choose.oneWordOf('= :=')}3}`,
    () => `\${${name()}${choose.oneWordOf('# ## % %%')}${randomPattern(choose)}}`,
    () =>
      `\${${name()}${choose.oneWordOf('/ //')}${randomPattern(choose)}${choose.oneOf('', '/', '/X', '/"x y"', '/$m')}}`,
    () =>
      `\${${name()}:${choose.oneOf('0', '1', 'm', '$m', ' -2', 'm+1', '9')}${choose.maybe(`:${choose.oneWordOf('0 2 m')}`)}}`,
    () => `$((${randomArithmetic(choose, 2)}))`,
    () => choose.oneOf('$(echo "$a")', '$(printf "x y\\n\\n")', '`echo $b`', '$#'),
  );
}

function randomWord(choose: Chooser): string {
  const quotedWord = () =>
    `"${choose.repeat(0, 2, () => choose.oneOf(() => randomExpansion(choose), 'x', ' ', '\\$', '\\"', '\\x', "'", '*', '$*'))}"`;
  const piece = () =>
    choose.oneOf(
      () => randomExpansion(choose),
      () => randomExpansion(choose),
      quotedWord,
      () =>
        choose.oneOf('x', 'a', '\\ ', "'a  $b'", "''", "$'a\\tb\\''", '*.txt', 'in[0-2]', '?', '=', '"$@"'),
    );
  const braces = () =>
    choose.oneWordOf(
      '{a,b} x{,y}z {1..3} {03..1} {-1..01} {a,{b,c}}{1,2} {"$a",${b}} {a} {} {.items[*].a} ~ ~/x x=~/y',
    );
  return choose.oneOf(piece, piece, () => choose.repeat(2, 3, piece), braces);
}

function randomCondition(choose: Chooser): string {
  const text = () => choose.oneWordOf('"$a" "$b" "$e" a ! -n =');
  const test = () =>
    choose.oneOf(
      () => `${choose.oneWordOf('-z -n')} ${text()}`,
      () => `${choose.oneWordOf('-e -f -d -s')} ${choose.oneWordOf('a.txt ab.txt none . ""')}`,
      () => `"$a" ${choose.oneWordOf('= !=')} "$b"`,
      () => `"$n" ${choose.oneWordOf('-eq -ne -lt -le -gt -ge')} ${choose.oneWordOf('0 3 010')}`,
    );
  const extendedTest = () =>
    choose.maybe('! ') +
    choose.oneOf(
      test,
      () => `$a ${choose.oneWordOf('== !=')} ${randomPattern(choose)}`,
      () => `$a =~ ${choose.oneWordOf('^a (b|c)$ a.b "." [,:]+ a"*"')}`,
    );
  return choose.oneOf(
    'true',
    'false',
    () => `[ ${choose.maybe('! ')}${choose.oneOf(test, text)} ]`,
    () =>
      `[[ ${extendedTest()}${choose.repeat(0, 2, () => ` ${choose.oneWordOf('&& ||')} ${extendedTest()}`)} ]]`,
    () => `((${randomArithmetic(choose, 2)}))`,
  );
}

function randomSimpleCommand(choose: Chooser, jumps: readonly string[]): string {
  const words = () => choose.repeat(1, 3, () => randomWord(choose), ' ');
  const print = () => `p ${words()}`;
  const separators = () => choose.oneOf(',', "', '", ':', "''", "$'\\n'");
  const value = () =>
    choose.oneOf(
      () => randomExpansion(choose),
      () => `"x${randomExpansion(choose)}"`,
      '~/x:~',
      '{a,b}',
    );
  return choose.oneOf(
    print,
    print,
    print,
    () => randomCondition(choose),
    () =>
      choose.oneOf(
        'echo $?',
        'p $@',
        'p x$*y',
        'shift',
        'unset b',
        '(exit 3)',
        'b=$(exit 4)',
        'set -e',
        'set -o pipefail',
        'set -- "$b" c',
      ),
    () => `${choose.oneOf('', 'export ')}${choose.oneWordOf('a b')}=${value()}`,
    () => `b=${value()} eval ${shellQuote('p "$b"')}`,
    () => `{ old=$IFS; IFS=${separators()}; ${print()}; IFS=$old; }`,
    () =>
      `{ ${choose.maybe(`IFS=${separators()} `)}read ${choose.maybe('-r ')}${choose.oneOf('', 'a', 'a b')} ${choose.oneOf('<<< "$a"', '<<< "x\\\\ y $b"', `< ${randomInputName(choose)}`)}; p $? "$a" "$b" "$REPLY"; }`,
    () =>
      `echo ${choose.oneOf('', '-n ', '-e ', '-n -e ', '-eE ')}${choose.oneOf(words, "'a\\tb\\x41\\0101\\101\\q'")}`,
    () => `{ ${print()} ${choose.oneWordOf('> >> &>')} out; p "$(cat out)" > out; cat < out; }`,
    () => `{ echo out; echo err >&2; } ${choose.oneOf('2>&1', '2>&1 > out', '> out 2>&1', '2> out')}`,
    () => `${randomCondition(choose)} && ${choose.oneOf('exit 5', ...jumps, ...jumps)}`,
    () =>
      `grep -c${choose.maybe('i')}E ${shellQuote(randomRegex(choose, 'extended').replaceAll('\\t', 'b'))} ${randomInputName(choose)}`,
  );
}

/** `jumps` are the forms of `break`, `continue` and `return` that are valid at this place. */
function randomCommand(choose: Chooser, depth: number, jumps: readonly string[]): string {
  const leafCommand = () => randomSimpleCommand(choose, jumps);
  if (depth === 0) return leafCommand();
  const list = (innerJumps: readonly string[]) =>
    choose.repeat(1, 2, () => randomCommand(choose, depth - 1, innerJumps), choose.oneOf('; ', '\n'));
  const body = () => `do ${list([...jumps, 'break', 'continue', 'break 2', 'continue 2'])}; done`;
  const otherBranches = () =>
    choose.maybe(`elif ${randomCondition(choose)}; then p elif; `) + choose.maybe(`else ${list(jumps)}; `);
  const counter = `i${depth}`;
  return choose.oneOf(
    leafCommand,
    leafCommand,
    () =>
      `{ ${choose.maybe('! ')}${randomCondition(choose)} ${choose.oneWordOf('&& ||')} ${leafCommand()} ${choose.oneWordOf('&& ||')} ${leafCommand()}; }`,
    () => `if ${list(jumps)}; then ${list(jumps)}; ${otherBranches()}fi`,
    () => `for b${choose.oneOf('', ` in ${choose.oneWordOf('$a "$@" x{1,2} $e')}`)}; ${body()}`,
    () => `for ((${counter} = 0; ${counter} < 2; ${counter}++)); ${body()}`,
    () =>
      `${counter}=0; ${choose.oneOf(`while ((${counter}++ < 2))`, `until [ $((${counter} += 1)) -gt 2 ]`)}; ${body()}`,
    () =>
      `case $a in ${randomPattern(choose)} | x) ${list(jumps)} ;; (${randomPattern(choose)}) ;; *) p other; esac`,
    () => `( ${list([])} )`,
    () => `p "$( ${list([])} )"`,
    () => `{ ${list([])}; } | ${choose.oneOf('cat', 'while read -r b; do p "$b"; done', '{ cat; false; }')}`,
    () =>
      `f${depth}() { ${choose.oneOf('', 'local a; ', 'local b=$1; ')}${list(['return', 'return 6'])}; }; f${depth} ${randomWord(choose)}`,
  );
}

/** Generates a random script, with which shell-subset.test.ts compares the simulated shell with bash. */
export function randomShellScript(choose: Chooser): string {
  // bash 5.2 fails on some here-documents inside `$(...)`, so they occur only at the top level.
  const hereDocument = `cat <<${choose.oneWordOf(`END 'END' -END`)} | cat; echo next\n\t${randomExpansion(choose)} "\\$a" '\\x' \\\nb\nEND\n`;
  return `${randomPrelude(choose)}${choose.maybe(hereDocument)}${choose.repeat(1, 3, () => randomCommand(choose, 2, []), '; ')}; p $? "$a" "$b" $n`;
}

/**
 * Mutates the words of one command. A mutant has no `/` at the start of a word, and no redirection or
 * substitution, so the real shell cannot touch anything outside of its folder.
 */
export function mutatedShellScript(choose: Chooser): string {
  const tokens = String.raw`\ " ' { } [ ] , .. : - + = # % ! ^ @ * ? ~ 0 1 a`;
  for (;;) {
    const line = choose.oneOf(
      () => `p ${randomWord(choose)}`,
      () => `p ${randomWord(choose)}`,
      () => `${randomCondition(choose)}; p $?`,
    );
    const mutant = line.slice(0, 2) + choose.mutate(line.slice(2), tokens);
    if (!/[<>`]|\$\((?!\()|[ "']\/|~\/|\$[$!0]|\$\{[$!0]/.test(mutant)) return randomPrelude(choose) + mutant;
  }
}
