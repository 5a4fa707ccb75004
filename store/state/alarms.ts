// The alarms raised by members. They are persisted, and remain until they are deactivated.
import type { AlarmType } from '../kv.js';
import { decodeAlarm, encodeAlarm, type AlarmRow } from './codec.js';
import type { Tables } from '../backend/backend.js';
import type { WriteBuffer } from '../backend/write-buffer.js';

const noBytes = new Uint8Array(0);

export class Alarms {
  readonly #rows = new Map<string, AlarmRow>();
  readonly #buffer: WriteBuffer;

  constructor(tables: Tables, buffer: WriteBuffer) {
    this.#buffer = buffer;
    for (const { key } of tables.scan('alarm')) {
      const row = decodeAlarm(key);
      this.#rows.set(nameOf(row), row);
    }
  }

  list(): readonly AlarmRow[] {
    return [...this.#rows.values()];
  }

  isActive(alarm: AlarmType): boolean {
    if (this.#rows.size === 0) return false;
    return this.list().some((row) => row.alarm === alarm);
  }

  /** Returns the alarm, whether or not it was already active. */
  activate(row: AlarmRow): readonly AlarmRow[] {
    if (!this.#rows.has(nameOf(row))) {
      this.#rows.set(nameOf(row), row);
      this.#buffer.put('alarm', encodeAlarm(row), noBytes);
    }
    return [row];
  }

  /** Returns the alarm if it was active, and otherwise an empty list. */
  deactivate(row: AlarmRow): readonly AlarmRow[] {
    if (!this.#rows.delete(nameOf(row))) return [];
    this.#buffer.remove('alarm', encodeAlarm(row));
    return [row];
  }
}

function nameOf({ member, alarm }: AlarmRow): string {
  return `${member.toString()} ${alarm}`;
}
