// The alarms raised by members. They are persisted, and remain until they are deactivated.
import type { AlarmType } from '../kv.ts';
import { decodeAlarm, encodeAlarm, type AlarmMember } from './codec.ts';
import type { Backend } from '../backend/backend.ts';
import type { WriteBuffer } from '../backend/write-buffer.ts';

const noBytes = new Uint8Array(0);

export class Alarms {
  readonly #alarms = new Map<string, AlarmMember>();
  readonly #buffer: WriteBuffer;

  constructor(backend: Backend, buffer: WriteBuffer) {
    this.#buffer = buffer;
    for (const { key } of backend.scan('alarm')) {
      const active = decodeAlarm(key);
      this.#alarms.set(alarmKey(active), active);
    }
  }

  list(): readonly AlarmMember[] {
    return [...this.#alarms.values()];
  }

  get isAnyActive(): boolean {
    return this.#alarms.size > 0;
  }

  isActive(alarm: AlarmType): boolean {
    return this.isAnyActive && this.list().some((active) => active.alarm === alarm);
  }

  /** Returns the alarm, whether or not it was already active. */
  activate(active: AlarmMember): readonly AlarmMember[] {
    if (!this.#alarms.has(alarmKey(active))) {
      this.#alarms.set(alarmKey(active), active);
      this.#buffer.put('alarm', encodeAlarm(active), noBytes);
    }
    return [active];
  }

  /** Returns the alarm if it was active, and otherwise an empty list. */
  deactivate(active: AlarmMember): readonly AlarmMember[] {
    if (!this.#alarms.delete(alarmKey(active))) return [];
    this.#buffer.remove('alarm', encodeAlarm(active));
    return [active];
  }
}

function alarmKey({ member, alarm }: AlarmMember): string {
  return `${member.toString()} ${alarm}`;
}
