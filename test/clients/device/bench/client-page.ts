/** The page of the bench `device` with `tideline/client`. */
import { offer } from '../../../../bench/device/page.ts';
import { indexedDbStorage } from '../../../../clients/client/client.ts';
import { openClient } from './client-subject.ts';

offer((visit) => openClient(visit, indexedDbStorage('bench')));
