import type { MemberId } from '@kubelab/store';
import type { AlarmType } from '../etcd-server.js';
import type { BackendMeta } from '../mvcc/backend.js';
import { noMember } from './members.js';

export interface Alarm {
  readonly memberId: MemberId;
  readonly alarm: 'noSpace' | 'corrupt';
}

const metaPrefix = 'alarm/';
const alarmTypes = ['noSpace', 'corrupt'] as const satisfies readonly AlarmType[];

/**
 * The active alarms of all etcd members. They are replicated, so that every member refuses the same entries.
 * noSpace refuses puts and new leases, but allows deletes and compactions; corrupt refuses all writes.
 */
export class AlarmTable {
  /** Returns the store's metadata table, in which the alarms are saved. */
  readonly #meta: () => BackendMeta;
  #alarms: readonly Alarm[] = [];

  constructor(meta: () => BackendMeta) {
    this.#meta = meta;
  }

  load(): void {
    this.#alarms = this.#meta()
      .entries(metaPrefix)
      .flatMap(([key]) => {
        const [alarm, memberId] = key.slice(metaPrefix.length).split('/');
        const alarmType = alarmTypes.find((type) => type === alarm);
        return alarmType === undefined || memberId === undefined ? [] : [{ memberId, alarm: alarmType }];
      });
  }

  /** Returns the matching alarms. `noMember` matches every member, and 'none' matches every alarm type. */
  list(memberId: MemberId = noMember, alarm: AlarmType = 'none'): readonly Alarm[] {
    return this.#alarms.filter(
      (activeAlarm) =>
        (memberId === noMember || activeAlarm.memberId === memberId) &&
        (alarm === 'none' || activeAlarm.alarm === alarm),
    );
  }

  has(alarm: Alarm['alarm']): boolean {
    return this.#alarms.some((activeAlarm) => activeAlarm.alarm === alarm);
  }

  activate(memberId: MemberId, alarm: AlarmType): void {
    if (alarm === 'none' || this.list(memberId, alarm).length > 0) return;
    this.#meta().put(`${metaPrefix}${alarm}/${memberId}`, new Uint8Array(0));
    this.load();
  }

  /** Removes the alarms that list() would return. */
  deactivate(memberId: MemberId, alarm: AlarmType): void {
    for (const activeAlarm of this.list(memberId, alarm))
      this.#meta().delete(`${metaPrefix}${activeAlarm.alarm}/${activeAlarm.memberId}`);
    this.load();
  }
}
