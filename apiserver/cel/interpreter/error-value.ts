// A CEL evaluation error. It is a value rather than an exception, because `||` and `&&` ignore an
// error if the other operand decides the result, and a loop may produce 100,000 errors.
export class CelError {
  readonly message: string;
  constructor(message: string) {
    this.message = message;
  }
}

export const noSuchOverload = new CelError('no such overload');
export const noSuchKey = (key: string): CelError => new CelError(`no such key: ${key}`);
