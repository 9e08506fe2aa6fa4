/** V98. How a session starts the sync, whose code comes later. */
import type { DeviceStorage } from '../../storage/storage.ts';
import type { SyncReader, SyncReaderOptions } from '../../sync/sync-reader.ts';
import type { TabLead } from '../tabs/tab-lead.ts';

export type OpenReader = (
  storage: DeviceStorage,
  leader: TabLead<object>['entry'],
  options: Pick<SyncReaderOptions, 'mutations' | 'changed' | 'answered' | 'refused' | 'interrupted'>,
) => SyncReader;
