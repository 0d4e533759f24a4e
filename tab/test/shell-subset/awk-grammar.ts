import type { Chooser } from './chooser.js';
import { shellQuote } from './run-script.js';
import { randomConversion, randomDecimal, randomInputName, randomRegex } from './text-grammar.js';

/**
 * Generates random awk programs, with which shell-subset.test.ts compares the simulated awk with mawk.
 * Numbers stay below 2^31, because mawk versions print larger numbers differently. Expressions have no side
 * effects, because awk does not define their evaluation order.
 */
class AwkGrammar {
  readonly #choose: Chooser;

  constructor(choose: Chooser) {
    this.#choose = choose;
  }

  randomProgram({ hasLoops }: { readonly hasLoops: boolean }): string {
    const choose = this.#choose;
    const action = (jumpStatement: string) =>
      `{ ${choose.repeat(1, 3, () => this.#randomStatement(hasLoops ? 2 : 0, jumpStatement), choose.oneOf('; ', '\n'))} }`;
    const pattern = () =>
      choose.oneOf(
        () => this.#randomCondition(1),
        () => `${this.#randomCondition(0)}, ${this.#randomCondition(0)}`,
      );
    const rule = () =>
      choose.oneOf(
        pattern,
        () => action('next'),
        () => action('next'),
        () => `${pattern()} ${action('next')}`,
      );
    const begin = choose.maybe(
      `BEGIN { ${choose.oneOf('FS = ":"', 'OFS = "-"', 'ORS = "|"', 'x = 2', 'FS = "[,:]+"')} }\n`,
    );
    return `${begin}${choose.repeat(1, 2, rule, '\n')}${choose.maybe(`\nEND ${action('exit')}`)}`;
  }

  #randomStatement(depth: number, jumpStatement: string): string {
    const choose = this.#choose;
    const value = () => this.#randomValue(2);
    const print = () => `print ${choose.repeat(0, 3, value, ', ')}`;
    const target = () => choose.oneOf('x', 'y', '$1', '$2', '$5', '$0', () => `list[${this.#randomKey()}]`);
    const simpleChoices = [
      print,
      print,
      () =>
        `printf "${randomConversion(choose, 's')}|${randomConversion(choose, 'di')}\\n", ${value()}, ${this.#randomNumber(1)}`,
      () =>
        `printf("${randomConversion(choose, 'feg')} ${randomConversion(choose, 'xXo')} %c\\n", ${randomDecimal(choose)}, NR, 64 + NR)`,
      () => `{ y = ${value()}; ${target()} = y; print }`,
      () =>
        `{ ${choose.oneWordOf('x $2 list[$1]')}${choose.oneOf('++', '--', ' += NF', ' -= 0.5', ' /= 4')}; print x, $0 }`,
      () => `{ NF = ${choose.integer(0, 4)}; print; print NF }`,
      () =>
        `{ y = ${choose.oneWordOf('sub gsub')}(${this.#randomRegex()}, "${choose.oneOf('', 'X', '<&>', '\\\\&')}"${choose.maybe(', $1')}); print y, $0, NF }`,
      () =>
        `{ y = split(${this.#randomField()}, parts${choose.oneOf('', ', ":"', ', "."', ', /[,:]/', ', " "')}); print y, parts[1], (parts[2] < 5) }`,
      () =>
        `{ ${choose.oneOf('delete list[$1]', 'delete list', 'list[NR, 1]', 'y = list[$2]')}; y = 0; for (key in list) y++; print y }`,
      () => `if (${this.#randomCondition(1)}) ${choose.oneOf(jumpStatement, jumpStatement, 'exit 3')}`,
    ];
    if (depth === 0) return choose.oneOf(...simpleChoices);
    const body = (innerJump: string) =>
      `{ ${choose.repeat(1, 2, () => this.#randomStatement(depth - 1, innerJump), '; ')} }`;
    const counter = `i${depth}`;
    return choose.oneOf(
      ...simpleChoices,
      () =>
        `if (${this.#randomCondition(1)}) ${body(jumpStatement)}${choose.maybe(` else ${body(jumpStatement)}`)}`,
      () => `if (${this.#randomCondition(1)}) print "yes"; else print "no"`,
      () => `for (${counter} = 1; ${counter} <= 2; ${counter}++) ${body(choose.oneWordOf('break continue'))}`,
      () => `{ ${counter} = 2; while (${counter}-- > 0) ${body(choose.oneWordOf('break continue'))} }`,
    );
  }

  #randomField(): string {
    return this.#choose.oneWordOf('$0 $1 $1 $2 $2 $3 $NF $(NF+1)');
  }

  #randomKey(): string {
    return this.#choose.oneWordOf('$1 NR "a" 1 NR,1');
  }

  #randomRegex(): string {
    // mawk mismatches some repeated groups that can be empty.
    return `/${randomRegex(this.#choose, 'awk', { repeatsGroups: false })}/`;
  }

  /**
   * Generates an expression with a small numeric value. Arithmetic uses no other operands, because a
   * concatenation of numbers can be large.
   */
  #randomNumber(depth: number): string {
    const choose = this.#choose;
    const leaf = () =>
      choose.oneOf(
        () => choose.oneWordOf('NR NF FNR 0 1 2 10 0.1 2.5 1e2 unset "3x" length($1)'),
        () => `(${this.#randomField()} % 1000)`,
      );
    if (depth === 0) return leaf();
    const operand = () => this.#randomNumber(depth - 1);
    // Adding 0 avoids a negative zero, which versions of mawk print differently.
    return choose.oneOf(
      () => `(${operand()} ${choose.oneWordOf('+ - *')} ${leaf()} ${choose.oneWordOf('+ - / %')} 3 + 0)`,
      () => `(-${leaf()} ^ 2 + 0)`,
      () => `(int(${operand()}) + 0)`,
      () => `index(${this.#randomField()}, "${choose.oneWordOf('a b ab :')}")`,
      'sqrt(NR)',
    );
  }

  #randomValue(depth: number): string {
    const choose = this.#choose;
    const leaf = () =>
      choose.oneOf(
        () => this.#randomField(),
        () => choose.oneWordOf('x y unset NR 1.10 "a" "" "10" "1.1" "a\\tb" list[1]'),
      );
    if (depth === 0) return leaf();
    const operand = () => this.#randomValue(depth - 1);
    return choose.oneOf(
      leaf,
      leaf,
      () => this.#randomNumber(depth),
      () => `(${operand()} "_" ${operand()})`,
      () => `(${this.#randomCondition(depth - 1)})`,
      () => `(${this.#randomCondition(depth - 1)} ? ${operand()} : ${operand()})`,
      () => `${choose.oneWordOf('toupper tolower length')}(${operand()})`,
      () => `substr(${operand()}, ${choose.integer(1, 4)}${choose.oneOf('', `, ${choose.integer(0, 3)}`)})`,
    );
  }

  #randomCondition(depth: number): string {
    const choose = this.#choose;
    const simpleChoices = [
      () => `${this.#randomValue(depth)} ${choose.oneWordOf('== != < <= > >=')} ${this.#randomValue(0)}`,
      () =>
        `${this.#randomField()} ${choose.oneWordOf('~ !~')} ${choose.oneOf(() => this.#randomRegex(), '"^a"')}`,
      () =>
        `${choose.maybe('!')}${choose.oneOf(
          () => this.#randomField(),
          () => this.#randomRegex(),
        )}`,
      () => `(${this.#randomKey()}) in list`,
      () => `NR ${choose.oneWordOf('== >')} ${choose.integer(1, 3)}`,
    ];
    if (depth === 0) return choose.oneOf(...simpleChoices);
    return choose.oneOf(
      ...simpleChoices,
      () => `${this.#randomCondition(0)} ${choose.oneWordOf('&& ||')} ${this.#randomCondition(depth - 1)}`,
    );
  }
}

function buildAwkCommand(choose: Chooser, program: string): string {
  const options = choose.oneOf('', '', '-F: ', '-F, ', "-F'\\t' ", "-F'[ :]' ", '-v x=1.10 ', '-v OFS=, ');
  return `awk ${options}${shellQuote(program)} ${choose.repeat(1, 2, () => randomInputName(choose), ' ')}`;
}

export function randomAwkScript(choose: Chooser): string {
  return buildAwkCommand(choose, new AwkGrammar(choose).randomProgram({ hasLoops: true }));
}

/**
 * Returns a program with random edits. To be safe for the real awk, the program has no loop, and no `>` or
 * `|` that could write a file or start a command.
 */
export function mutatedAwkScript(choose: Chooser): string {
  const tokens = String.raw`\ " / ( ) [ ] { } , ; ! - + ++ = < ~ ? : $ # % . x`;
  for (;;) {
    const mutant = choose.mutate(new AwkGrammar(choose).randomProgram({ hasLoops: false }), tokens);
    if (!/[>|]/.test(mutant)) return buildAwkCommand(choose, mutant);
  }
}
