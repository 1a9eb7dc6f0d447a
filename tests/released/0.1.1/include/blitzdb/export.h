#ifndef BLITZDB_EXPORT_H
#define BLITZDB_EXPORT_H 
#ifdef BLITZDB_STATIC_DEFINE
#define BLITZDB_API 
#define BLITZDB_NO_EXPORT 
#else
# ifndef BLITZDB_API
# ifdef blitzdb_EXPORTS
#define BLITZDB_API __attribute__((visibility("default")))
# else
#define BLITZDB_API __attribute__((visibility("default")))
# endif
# endif
# ifndef BLITZDB_NO_EXPORT
#define BLITZDB_NO_EXPORT __attribute__((visibility("hidden")))
# endif
#endif
#ifndef BLITZDB_DEPRECATED
#define BLITZDB_DEPRECATED __attribute__ ((__deprecated__))
#endif
#ifndef BLITZDB_DEPRECATED_EXPORT
#define BLITZDB_DEPRECATED_EXPORT BLITZDB_API BLITZDB_DEPRECATED
#endif
#ifndef BLITZDB_DEPRECATED_NO_EXPORT
#define BLITZDB_DEPRECATED_NO_EXPORT BLITZDB_NO_EXPORT BLITZDB_DEPRECATED
#endif
#if 0
# ifndef BLITZDB_NO_DEPRECATED
#define BLITZDB_NO_DEPRECATED 
# endif
#endif
#endif
