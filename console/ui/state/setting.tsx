// A choice of the viewer, which the browser keeps across reloads.
import { computed, signal, type ReadonlySignal, type Signal } from '@preact/signals';

export class Setting<T> {
  /** The value until the viewer chooses one. It is not saved. */
  readonly byDefault: Signal<T>;
  readonly #storageKey: string;
  readonly #options: readonly T[];
  readonly #chosen: Signal<T | undefined>;
  readonly #current: ReadonlySignal<T>;

  /** @param options The possible values, of which the index is saved. */
  constructor(name: string, options: readonly T[], byDefault: T) {
    this.#storageKey = `frontdesk-setting-${name}`;
    this.#options = options;
    this.byDefault = signal(byDefault);
    this.#chosen = signal(options[Number(load(this.#storageKey) ?? -1)]);
    this.#current = computed(() => this.#chosen.value ?? this.byDefault.value);
  }

  get value(): T {
    return this.#current.value;
  }

  set value(chosen: T) {
    this.#chosen.value = chosen;
    try {
      localStorage.setItem(this.#storageKey, String(this.#options.indexOf(chosen)));
    } catch {
      // The browser allows no storage, so the choice lasts as long as the page.
    }
  }
}

function load(storageKey: string): string | null {
  try {
    return localStorage.getItem(storageKey);
  } catch {
    return null;
  }
}

export const switchSetting = (name: string, byDefault = false): Setting<boolean> =>
  new Setting(name, [false, true], byDefault);
