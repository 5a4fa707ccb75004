// The terminals. Each tab has an emulator and a session of the one shell, so all share their files.
import { computed, signal } from '@preact/signals';
import { FitAddon } from '@xterm/addon-fit';
import { Terminal, type ITheme } from '@xterm/xterm';
import { endedCommand } from '../../console/ui/state/embedder.tsx';
import type { Shell } from '../shell/shell.ts';
import type { Session } from '../shell/types.ts';

const maxTabs = 4;
/** The emulator resumes drawing a few frames after it is shown again. */
const resumeDelayMs = 100;
const maxTranscriptChunks = 200;
const maxTranscriptChunkLength = 20_000;

function fontSizeFor(isLarge: boolean): number {
  if (innerWidth < 1600) return isLarge ? 16 : 12;
  return isLarge ? 20 : 14;
}

/** Reads the colors of the current theme, because the emulator cannot use CSS variables. */
function readTheme(): ITheme {
  const style = getComputedStyle(document.documentElement);
  const color = (name: string): string => style.getPropertyValue(`--${name}`);
  return {
    background: color('panel'),
    foreground: color('ink'),
    cursor: color('ink'),
    cursorAccent: color('panel'),
    selectionBackground: color('active-soft'),
    red: color('error'),
    green: color('success'),
    yellow: color('warning'),
    blue: color('active'),
    cyan: color('active'),
    brightBlack: color('muted'),
  };
}

export class TerminalTab {
  readonly number: number;
  readonly session: Session;
  readonly isBusy = signal(false);
  readonly element = document.createElement('div');
  /**
   * The output for screen readers. The emulator hides its rows from them, and its own mode for them
   * ignores text that is not typed on a keyboard.
   */
  readonly transcript = document.createElement('div');
  readonly #emulator: Terminal;
  readonly #fit = new FitAddon();
  readonly #resizes: ResizeObserver;

  constructor(number: number, shell: Shell) {
    const emulator = new Terminal({
      // The usual size is a better guess than none until the tab is shown.
      cols: 60,
      fontFamily: getComputedStyle(document.documentElement).getPropertyValue('--mono'),
      fontSize: fontSizeFor(false),
      lineHeight: 1.1,
      scrollback: 5000,
      theme: readTheme(),
    });
    emulator.loadAddon(this.#fit);
    // The browser handles paste, Ctrl+C while text is selected, and a Tab that completes nothing.
    emulator.attachCustomKeyEventHandler(({ key, ctrlKey, shiftKey }) =>
      key === 'Tab'
        ? !shiftKey && this.session.canComplete
        : !(ctrlKey && (key === 'v' || (key === 'c' && emulator.hasSelection()))),
    );
    this.#resizes = new ResizeObserver(() => {
      if (this.element.clientHeight === 0) return;
      if (emulator.element !== undefined) {
        // If it is resized before it draws again, the emulator leaves its prompt out of view.
        window.setTimeout(() => {
          if (this.element.clientHeight > 0) this.#fit.fit();
        }, resumeDelayMs);
        return;
      }
      emulator.open(this.element);
      emulator.textarea?.setAttribute('aria-label', `Terminal ${number}`);
      this.#fit.fit();
    });
    this.#resizes.observe(this.element);
    this.transcript.className = 'transcript';
    this.transcript.role = 'log';
    this.transcript.ariaLabel = `Output of terminal ${number}`;
    this.element.append(this.transcript);
    this.number = number;
    this.#emulator = emulator;
    this.session = shell.openSession({
      write: (text) => {
        emulator.write(text);
      },
      get columns() {
        return emulator.cols;
      },
      onTranscript: (text) => {
        this.transcript.append(text.slice(-maxTranscriptChunkLength));
        if (this.transcript.childNodes.length > maxTranscriptChunks)
          this.transcript.firstChild?.remove();
      },
      onCommandEnd: (line, exitCode) => (endedCommand.value = { line, exitCode }),
      onBusyChange: (isBusy) => (this.isBusy.value = isBusy),
    });
    emulator.onData((data) => {
      this.session.input(data);
    });
  }

  focus(): void {
    this.#emulator.focus();
  }

  scrollToBottom(): void {
    this.#emulator.scrollToBottom();
  }

  setLargeText(isLarge: boolean): void {
    this.#emulator.options.fontSize = fontSizeFor(isLarge);
    if (this.#emulator.element !== undefined && this.element.clientHeight > 0) this.#fit.fit();
  }

  updateTheme(): void {
    this.#emulator.options.theme = readTheme();
  }

  close(): void {
    this.session.close();
    this.#resizes.disconnect();
    this.#emulator.dispose();
  }
}

export class Terminals {
  readonly first: TerminalTab;
  /** For commands that keep running, such as a watch. */
  readonly second: TerminalTab;
  readonly tabs = signal<readonly TerminalTab[]>([]);
  /** Shows the two tabs that were used last, one above the other. */
  readonly isSplit = signal(true);
  readonly #shell: Shell;
  /** The tabs, starting with the one that was used last. */
  readonly #recent = signal<readonly TerminalTab[]>([]);
  readonly shown = computed(() => this.#recent.value.slice(0, this.isSplit.value ? 2 : 1));
  readonly canAdd = computed(() => this.tabs.value.length < maxTabs);

  constructor(shell: Shell) {
    this.#shell = shell;
    this.first = this.add();
    this.second = this.add();
    this.show(this.first);
  }

  add(): TerminalTab {
    const tab = new TerminalTab(this.tabs.value.length + 1, this.#shell);
    this.tabs.value = [...this.tabs.value, tab];
    this.show(tab);
    return tab;
  }

  show(tab: TerminalTab): void {
    this.#recent.value = [tab, ...this.#recent.value.filter((other) => other !== tab)];
    tab.scrollToBottom();
    // A watch in another terminal must not interrupt the reading of this one.
    for (const each of this.tabs.value) each.transcript.ariaLive = each === tab ? 'polite' : 'off';
  }

  close(): void {
    for (const tab of this.tabs.value) tab.close();
  }
}
