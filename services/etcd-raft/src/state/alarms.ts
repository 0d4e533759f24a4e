import type { MemberId } from '@kubelab/store';
import type { AlarmType } from '../etcd-server.js';
import type { BackendMeta } from '../mvcc/backend.js';
import { noMember } from './members.js';

export interface Alarm {
  readonly memberId: MemberId;
  readonly alarm: 'noSpace' | 'corrupt';
}

const prefix = 'alarm/';
const alarmTypes = ['noSpace', 'corrupt'] as const satisfies readonly AlarmType[];

/**
 * The active alarms of all etcd members. They are replicated, so that every member refuses the same entries.
 * noSpace refuses puts and new leases, but allows deletes and compactions; corrupt refuses all writes.
 */
export class AlarmTable {
  readonly #meta: () => BackendMeta;
  #alarms: readonly Alarm[] = [];

  constructor(meta: () => BackendMeta) {
    this.#meta = meta;
  }

  load(): void {
    this.#alarms = this.#meta()
      .entries(prefix)
      .flatMap(([key]) => {
        const [alarm, memberId] = key.slice(prefix.length).split('/');
        const alarmType = alarmTypes.find((type) => type === alarm);
        return alarmType === undefined || memberId === undefined ? [] : [{ memberId, alarm: alarmType }];
      });
  }

  /** Returns the matching alarms. `noMember` matches every member, and 'none' matches every alarm type. */
  list(memberId: MemberId = noMember, alarm: AlarmType = 'none'): readonly Alarm[] {
    return this.#alarms.filter(
      (raised) =>
        (memberId === noMember || raised.memberId === memberId) &&
        (alarm === 'none' || raised.alarm === alarm),
    );
  }

  has(alarm: Alarm['alarm']): boolean {
    return this.#alarms.some((raised) => raised.alarm === alarm);
  }

  activate(memberId: MemberId, alarm: AlarmType): void {
    if (alarm === 'none' || this.list(memberId, alarm).length > 0) return;
    this.#meta().put(`${prefix}${alarm}/${memberId}`, new Uint8Array(0));
    this.load();
  }

  /** Removes the alarms that list() would return. */
  deactivate(memberId: MemberId, alarm: AlarmType): void {
    for (const raised of this.list(memberId, alarm))
      this.#meta().delete(`${prefix}${raised.alarm}/${raised.memberId}`);
    this.load();
  }
}
