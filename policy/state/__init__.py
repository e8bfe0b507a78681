"""The stage "state": computes the records of a parent, and stores them in `status.processedItems` or in TargetRecords."""
