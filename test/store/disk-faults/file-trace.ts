// Records with strace what programs do to the files below a directory, and rebuilds the states that
// POSIX allows after a power cut. Only a sync of a file keeps its data, and only a sync of a
// directory keeps its names. A sector is written whole or not at all, and so is a rename.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { join, relative } from 'node:path';

const tracedCalls =
  '/^(open|openat|close|lseek|p?writev?|pwrite64|pwritev2|ftruncate|f(data)?sync|mkdir(at)?|rmdir|unlink(at)?|rename(at2?)?)$';
const sectorBytes = 512;

/** Lock files are sockets or are written through a memory map, and a start replaces their content. */
const isLock = (name) => /^lock|-lock$/.test(name);
const decode = (text) => Buffer.from(text.replaceAll('\\x', ''), 'hex');
const stringsOf = (args) => args.split('"').filter((_, at) => at % 2 === 1);

/** Yields each successful call. A time is an offset in the trace. */
function* parseCalls(trace) {
  const unfinished = new Map();
  let time = 0;
  for (const line of trace.split('\n')) {
    time += line.length + 1;
    const [prefix = '', thread, resumed] = /^(\d+) +(<\.\.\. \w+ resumed>)?/.exec(line) ?? [];
    const begun = resumed ? unfinished.get(thread) : { text: '', time };
    const text = begun.text + line.slice(prefix.length);
    const name = text.slice(0, text.indexOf('('));
    const args = text.slice(name.length + 1, text.lastIndexOf(')'));
    const result = /\) += (\d+)$/.exec(text.slice(-80))?.[1];
    if (text.endsWith(' <unfinished ...>'))
      unfinished.set(thread, { text: text.slice(0, text.lastIndexOf(' <')), time });
    // Another thread can reuse a descriptor before `close` has returned.
    if (name === 'close' ? !resumed : result !== undefined)
      yield { name, args, result: Number(result), beginTime: begun.time, time };
  }
}

export class FileTrace {
  /** Each has a `time`, and the `node` whose sync keeps it. It has `links`, `data` or a `size`. */
  changes = [];
  syncs = [];
  #root = { entries: new Map(), path: '.' };
  #handles = new Map();

  /** The files that `directory` has now count as durable. */
  constructor(directory) {
    this.directory = directory;
    this.file = `${directory}.trace`;
    fs.writeFileSync(this.file, '');
    for (const [path, data] of readTree(directory)) {
      const node = this.#create(this.#locate(join(directory, path)), data === undefined, 0);
      if (data) this.changes.push({ time: 0, node, offset: 0, data });
    }
    for (const change of this.changes) change.isDurable = true;
  }

  /** The start of a command that is traced. Only one may run at a time. */
  get wrapper() {
    // With -D, the program stays the child of this process, and gets its signals.
    const flags = ['-D', '-f', '--seccomp-bpf', '-q', '-xx', '-s', '16777216', '-A'];
    return ['strace', ...flags, '-e', `trace=${tracedCalls}`, '-o', this.file];
  }

  get now() {
    return fs.statSync(this.file).size;
  }

  /** Reads the trace, and checks that it explains the files that the programs have left. */
  finish() {
    for (const call of parseCalls(fs.readFileSync(this.file, 'latin1'))) this.#replay(call);
    const copy = `${this.directory}.replayed`;
    this.rebuild(copy, { time: Infinity, keepsName: () => true, keepsData: () => true });
    const [actual, replayed] = [this.directory, copy].map(readTree);
    assert.deepEqual([...replayed.keys()], [...actual.keys()]);
    for (const [path, data] of actual)
      assert(!data || data.equals(replayed.get(path)), `the trace does not explain ${path}`);
  }

  /**
   * Writes the state after a power cut at `time`. The functions decide about each name, and each
   * size and sector, that was not synced.
   */
  rebuild(target, { time, keepsName, keepsData, keepsSize = keepsData, syncs = this.syncs }) {
    const syncedUntil = new Map();
    for (const sync of syncs) if (sync.time <= time) syncedUntil.set(sync.node, sync.beginTime);
    const isDurable = (change) => change.isDurable || change.time < syncedUntil.get(change.node);
    const changes = this.changes.filter((change) => change.time <= time);
    const links = changes.flatMap((change) =>
      change.links && (isDurable(change) || keepsName()) ? change.links : [],
    );
    const writeFile = (node, path) => {
      const fd = fs.openSync(path, 'w', 0o600);
      for (const change of changes.filter((each) => each.node === node)) {
        const { size, data, offset } = change;
        if (!data) {
          if (isDurable(change) || keepsSize()) fs.ftruncateSync(fd, size);
        } else if (isDurable(change)) fs.writeSync(fd, data, 0, data.length, offset);
        else writeSomeSectors(fd, change, keepsSize, keepsData);
      }
      fs.closeSync(fd);
    };
    const writeDirectory = (directory, path) => {
      fs.mkdirSync(path, { mode: 0o700 });
      const own = links.filter(({ parent }) => parent === directory);
      for (const [name, node] of new Map(own.map((link) => [link.name, link.node])))
        if (node) (node.entries ? writeDirectory : writeFile)(node, join(path, name));
    };
    fs.rmSync(target, { recursive: true, force: true });
    writeDirectory(this.#root, target);
  }

  #replay(call) {
    const { name, args, result, time, beginTime } = call;
    const fd = parseInt(args);
    const handle = this.#handles.get(fd);
    if (/^(open|mkdir|rmdir|unlink|rename)/.test(name)) return this.#replayByPath(call, handle);
    if (!handle) return;
    const { node } = handle;
    const numbers = /(, \d+)*$/.exec(args.slice(-60))[0].split(', ').map(Number);
    if (name === 'close') this.#handles.delete(fd);
    else if (name === 'lseek') handle.offset = result;
    else if (name === 'ftruncate') this.changes.push({ time, node, size: numbers[1] });
    else if (name.endsWith('sync'))
      this.syncs.push({ name, node, path: node.path, time, beginTime });
    else {
      const data = Buffer.concat(stringsOf(args).map(decode)).subarray(0, result);
      const offset = name.startsWith('p') ? numbers[2] : handle.offset;
      if (!name.startsWith('p')) handle.offset += result;
      this.changes.push({ time, node, offset, data, isDurable: handle.syncsEachWrite });
    }
  }

  #replayByPath({ name, args, result, time }, base) {
    const [place, target] = stringsOf(args).map((text) => {
      const path = decode(text).toString();
      return this.#locate(base ? join(this.directory, base.node.path, path) : path);
    });
    if (name.startsWith('open')) this.#handles.delete(result);
    if (!place) return;
    if (name.startsWith('open')) {
      const node = place.node ?? this.#create(place, false, time);
      if (args.includes('O_TRUNC')) this.changes.push({ time, node, size: 0 });
      this.#handles.set(result, { node, offset: 0, syncsEachWrite: /O_D?SYNC/.test(args) });
    } else if (name.startsWith('mkdir')) this.#create(place, true, time);
    else {
      const added = target ? [{ ...target, node: place.node }] : [];
      this.#link(time, [{ ...place, node: undefined }, ...added]);
    }
  }

  /** Returns undefined for a path that is not recorded. */
  #locate(absolute) {
    const path = relative(this.directory, absolute);
    if (path === '') return { node: this.#root };
    const names = path.split('/');
    const name = names.pop();
    if (path.startsWith('..') || isLock(name)) return undefined;
    const parent = names.reduce((node, step) => node.entries.get(step), this.#root);
    return { path, parent, name, node: parent.entries.get(name) };
  }

  #create(place, isDirectory, time) {
    const node = { entries: isDirectory ? new Map() : undefined };
    this.#link(time, [{ ...place, node }]);
    return node;
  }

  #link(time, links) {
    for (const { parent, name, node, path } of links) {
      parent.entries.set(name, node);
      if (node) node.path = path;
    }
    this.changes.push({ time, node: links.at(-1).parent, links });
  }
}

function writeSomeSectors(fd, { data, offset }, keepsSize, keepsData) {
  const end = offset + data.length;
  if (keepsSize() && fs.fstatSync(fd).size < end) fs.ftruncateSync(fd, end);
  for (let at = offset; at < end;) {
    const length = Math.min(end - at, sectorBytes - (at % sectorBytes));
    if (keepsData()) fs.writeSync(fd, data, at - offset, length, at);
    at += length;
  }
}

/** Maps each path below a directory to its content, or to undefined for a directory. */
function readTree(directory) {
  const paths = fs.readdirSync(directory, { recursive: true }).sort();
  const read = (path) => (fs.statSync(path).isDirectory() ? undefined : fs.readFileSync(path));
  return new Map(
    paths
      .filter((path) => !isLock(path.split('/').at(-1)))
      .map((path) => [path, read(join(directory, path))]),
  );
}
