"""An *exception* is a permit that sets fields of an existing object, and puts back their *earlier values* at its end."""
