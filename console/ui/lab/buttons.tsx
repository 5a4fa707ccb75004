// The lab's buttons. A disabled one keeps the focus, so that the keyboard does not lose its place.
import type { ComponentChildren } from 'preact';
import type { ControlsProps } from './lab-controls.ts';

interface ButtonProps {
  readonly children: ComponentChildren;
  readonly onPress: () => void;
  readonly isEnabled?: boolean;
  readonly isPrimary?: boolean;
}

export const Button = ({ children, onPress, isEnabled = true, isPrimary = false }: ButtonProps) => (
  <button
    type="button"
    class={isPrimary ? 'lab-primary' : undefined}
    aria-disabled={!isEnabled}
    tabIndex={isEnabled ? 0 : -1}
    onClick={isEnabled ? onPress : undefined}
  >
    {children}
  </button>
);

interface CommandButtonProps extends ControlsProps {
  readonly command: string;
  readonly label: string;
}

export const CommandButton = ({ controls, command, label }: CommandButtonProps) => (
  <Button isEnabled={controls.lab.value.allows(command)} onPress={() => controls.run(command)}>
    {label}
  </Button>
);
