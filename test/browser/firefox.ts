// Drives an installed Firefox over WebDriver BiDi. Playwright sends commands that Firefox ESR lacks.
import { spawn } from 'node:child_process';
import { on, once } from 'node:events';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { WebSocket } from 'ws';
import { onTestFinished } from '../support/cleanup.js';

/** The page is a file, so Firefox needs no network, and its own services must not use one. */
const preferences = {
  'network.dns.disabled': true,
  'network.proxy.type': 0,
  'network.captive-portal-service.enabled': false,
  'network.connectivity-service.enabled': false,
  'ui.prefersReducedMotion': 1,
};

async function launch(executablePath: string): Promise<WebSocket> {
  const profile = await mkdtemp(join(tmpdir(), 'frontdesk-firefox-'));
  const lines = Object.entries(preferences).map(
    ([name, value]) => `user_pref("${name}", ${value});\n`,
  );
  await writeFile(join(profile, 'user.js'), lines.join(''));
  const args = ['--headless', '--no-remote', '--profile', profile, '--remote-debugging-port=0'];
  const child = spawn(executablePath, args, { stdio: ['ignore', 'ignore', 'pipe'] });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exited;
    await rm(profile, { recursive: true, force: true, maxRetries: 5 });
  });
  for await (const line of createInterface(child.stderr)) {
    const url = /ws:\/\/\S+/.exec(line)?.[0];
    if (url === undefined) continue;
    const socket = new WebSocket(`${url}/session`);
    await once(socket, 'open');
    return socket;
  }
  throw new Error('Firefox ended before it listened');
}

/** Opens a page until the end of the test. Only one call may be pending at a time. */
export async function openInFirefox(executablePath: string, url: string) {
  const socket = await launch(executablePath);
  const messages = on(socket, 'message');
  let id = 0;
  async function send(method: string, params: object) {
    socket.send(JSON.stringify({ id: ++id, method, params }));
    const { result, message } = JSON.parse(String((await messages.next()).value[0]));
    if (result === undefined || result.exceptionDetails)
      throw new Error(message ?? result.exceptionDetails.text);
    return result;
  }
  await send('session.new', { capabilities: {} });
  const { context } = await send('browsingContext.create', { type: 'tab' });
  await send('browsingContext.navigate', { context, url, wait: 'complete' });

  /** Waits for an element with the text, and evaluates one of its members, such as `click()`. */
  async function onElement(selector: string, text: string, member: string) {
    const expression = `(async () => {
      for (let attempt = 0; attempt < 600; attempt++) {
        const element = [...document.querySelectorAll(${JSON.stringify(selector)})].find((each) =>
          each.textContent.replace(/\\s/g, ' ').includes(${JSON.stringify(text)}));
        if (element) return element.${member};
        await new Promise((resolve) => setTimeout(resolve, 100));
      }
      throw new Error('no such element in: ' + document.body.innerText);
    })()`;
    const { result } = await send('script.evaluate', {
      expression,
      target: { context },
      awaitPromise: true,
    });
    return result.value;
  }
  return {
    click: (selector: string, text = '') => onElement(selector, text, 'click()'),
    textOf: (selector: string, text = '') => onElement(selector, text, 'textContent'),
  };
}
