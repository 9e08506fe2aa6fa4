import type { OperationClient } from '../client/api/types.ts';
import { WritableStore } from '../connection/store.ts';
import { nobody, type User } from '../connection/users.ts';

/** The device's user. Undefined until the device knows. */
export class PresentUser extends WritableStore<User | undefined> {
  constructor(client: OperationClient) {
    super(undefined);
    client.connection.onUser((user) => this.set(user));
    client.onClear(() => this.set(nobody));
  }

  /** Whether both users are known, and differ. */
  isOther(user: User | undefined): boolean {
    const present = this.get();
    return user !== undefined && present !== undefined && user !== present;
  }
}
