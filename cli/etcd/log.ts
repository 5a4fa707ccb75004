// The logger of `frontdesk etcd`. It writes etcd's zap format, which test harnesses parse.
import { closeSync, openSync, writeSync } from 'node:fs';
import type { LogLevel, LogSettings } from './settings.ts';

const levels: readonly LogLevel[] = ['debug', 'info', 'warn', 'error', 'panic', 'fatal'];

/** Fills the field in which zap reports file:line. */
const caller = 'cli/etcd.ts';

export type LogFields = Readonly<
  Record<string, string | number | boolean | readonly string[] | undefined>
>;

export class EtcdLog {
  readonly #settings: LogSettings;
  readonly #now: () => number;
  readonly #files: readonly number[];

  /** Throws a system error if an output file cannot be opened. */
  constructor(settings: LogSettings, now: () => number) {
    this.#settings = settings;
    this.#now = now;
    this.#files = settings.outputs.map((output) => {
      if (output === 'stderr') return 2;
      return output === 'stdout' ? 1 : openSync(output, 'a', 0o600);
    });
  }

  write(level: LogLevel, msg: string, fields: LogFields = {}): void {
    if (levels.indexOf(level) < levels.indexOf(this.#settings.level)) return;
    const ts = formatTimestamp(this.#now());
    const line =
      this.#settings.format === 'json'
        ? JSON.stringify({ level, ts, caller, msg, ...fields })
        : `${ts}\t${level}\t${caller}\t${msg}\t${JSON.stringify(fields)}`;
    for (const file of this.#files) writeLine(file, `${line}\n`);
  }

  close(): void {
    for (const file of this.#files) if (file > 2) closeSync(file);
  }
}

/** Pads the clock's milliseconds to the microsecond precision that zap writes. */
const formatTimestamp = (nowMs: number): string =>
  new Date(nowMs).toISOString().replace('Z', '000Z');

/** Writes synchronously, so that the last line before an exit is not lost. */
function writeLine(file: number, line: string): void {
  try {
    writeSync(file, line);
  } catch {
    // A failed log write (EPIPE, EAGAIN, ENOSPC) must not stop the server.
  }
}
