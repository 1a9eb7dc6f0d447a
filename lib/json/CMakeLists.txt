# JSON documents: their bytes, their text, their paths, then the calls of json.h.
