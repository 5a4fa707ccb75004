import { expect, it } from '@jest/globals';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { onTestFinished } from '../support/cleanup.js';
import { program } from '../support/program.js';

/** Leaves one of the probed ports bound, as if another program had taken it. */
const keepPort = (index) => `
  import { Server } from 'node:net';
  const { close } = Server.prototype;
  let count = 0;
  Server.prototype.close = function (...args) {
    if (!process.argv.includes('learn') || count++ !== ${index}) return close.apply(this, args);
    console.log('The port is taken.');
    this.unref();
    setImmediate(() => this.emit('close'));
  };`;

it.each([
  ['API', 0],
  ['peer', 1],
  ['client', 2],
])(
  'learn chooses other ports if the %s port of a member is taken during startup',
  async (_name, index) => {
    const preload = `--import=data:text/javascript,${encodeURIComponent(keepPort(index))}`;
    const child = spawn(process.execPath, [preload, program, 'learn'], {
      stdio: ['ignore', 'pipe', 'inherit'],
    });
    const exited = once(child, 'exit');
    onTestFinished(async () => {
      child.kill('SIGINT');
      await exited;
    });
    let output = '';
    for await (const chunk of child.stdout) {
      output += String(chunk);
      if (output.includes('Ctrl-C')) break;
    }
    expect(output).toMatch(/^The port is taken\.\n3 members run/);
  },
  120_000,
);
