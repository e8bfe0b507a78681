"""Types that all parts of the embedded cluster share: requests, statuses, schemas and selectors."""
