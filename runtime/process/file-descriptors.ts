// Keeps file descriptors free for the server's own use, and loads code only when enough are free.
import { closeSync, openSync, readFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { devNull } from 'node:os';
import { nativeHandleOf } from '../net/socket-internals.ts';

/** The size of etcd's reserve. A limit below twice this is split in half instead. */
const maxReserved = 150;
/** Node.js reads the modules of one import concurrently. */
const descriptorsPerImport = 48;

/** The descriptors before the reserve that are left to short requests. */
const spareDescriptors = 20;

let hasWarned = false;
/** The lowest descriptor of the reserve when the last connection was accepted. */
let firstReserved = Infinity;

/**
 * Closes a client's new connection if it took a descriptor from the reserve, which WAL segments,
 * peers and imports need. The kernel assigns the lowest free number, so the number shows how many
 * descriptors the whole process uses.
 * @returns true if the connection was closed.
 */
export function closeIfReserved(socket: Socket): boolean {
  const limit = readLimit();
  firstReserved = limit - Math.min(maxReserved, limit / 2);
  if (descriptorOf(socket) < firstReserved) return false;
  socket.destroy();
  if (!hasWarned)
    process.emitWarning('too many open files: closing new client connections; raise "ulimit -n"');
  hasWarned = true;
  return true;
}

/** Returns true if a connection that `closeIfReserved` let pass took one of the last descriptors. */
export const isNearReserve = (socket: Socket): boolean =>
  descriptorOf(socket) >= firstReserved - spareDescriptors;

/** Returns the descriptors in use at a connection's start, and how many clients can have in all. */
export const descriptorUsageOf = (socket: Socket): { used: number; max: number } => ({
  used: descriptorOf(socket),
  max: firstReserved - spareDescriptors,
});

const descriptorOf = (socket: Socket): number => nativeHandleOf(socket)?.fd ?? -1;

/** Reads the limit each time, because `prlimit` can change it. It is known only on Linux. */
function readLimit(): number {
  if (process.platform !== 'linux') return Infinity;
  try {
    const limits = readFileSync('/proc/self/limits', 'latin1');
    return Number(/^Max open files +(\d+)/m.exec(limits)?.[1] ?? Infinity);
  } catch (error) {
    return isShortage(error) ? 0 : Infinity;
  }
}

/**
 * Returns a function that runs `load` on first use, and again after a failure. Node.js remembers a
 * module that it could not read until the process ends, so `load` does not start during a shortage.
 */
export function loadOnDemand<T>(load: () => Promise<T>): () => Promise<T> {
  let loading: Promise<T> | undefined;
  const attempt = async (): Promise<T> => {
    requireFreeDescriptors(descriptorsPerImport);
    return load();
  };
  return () =>
    (loading ??= attempt().catch((error: unknown) => {
      loading = undefined;
      throw error;
    }));
}

function requireFreeDescriptors(count: number): void {
  const opened: number[] = [];
  try {
    while (opened.length < count) opened.push(openSync(devNull, 'r'));
  } catch (error) {
    if (isShortage(error)) throw error;
  } finally {
    for (const fd of opened) closeSync(fd);
  }
}

function isShortage(error: unknown): boolean {
  // Safe because node:fs throws system errors.
  const { code } = error as NodeJS.ErrnoException;
  return code === 'EMFILE' || code === 'ENFILE';
}
