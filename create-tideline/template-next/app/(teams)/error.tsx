'use client';
// This boundary lies within the frame, which goes on following the user.
export { Failure as default } from '../../components/Failure.tsx';
