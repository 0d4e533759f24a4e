import type { RuleName } from '../contract.js';
import { TestFailure } from '../session.js';

/** A failover test failure that also violates one of the `--strict` rules, named by `rule`. */
export class RuleFailure extends TestFailure {
  readonly rule: RuleName;

  constructor(rule: RuleName, message: string) {
    super(message);
    this.rule = rule;
  }
}
