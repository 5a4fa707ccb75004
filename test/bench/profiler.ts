// Preloaded into the server with --profile. It records a CPU profile between the benchmark's start
// and stop messages, so that the profile leaves out startup and warm-up.
import { existsSync, writeFileSync } from 'node:fs';
import { Session } from 'node:inspector/promises';

const session = new Session();

async function handle({ command, pathPrefix }: { command: string; pathPrefix: string }) {
  if (command === 'start') {
    session.connect();
    await session.post('Profiler.enable');
    await session.post('Profiler.start');
  } else {
    const { profile } = await session.post('Profiler.stop');
    session.disconnect();
    let index = 1;
    while (existsSync(`${pathPrefix}-${index}.cpuprofile`)) index++;
    writeFileSync(`${pathPrefix}-${index}.cpuprofile`, JSON.stringify(profile));
  }
  process.send?.('done');
}

process.on('message', handle);
