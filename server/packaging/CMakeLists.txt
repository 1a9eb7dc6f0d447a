# What a system needs to run the server: manual pages, units, the user, the log's rotation and a configuration to
# begin with. It goes below the prefix; only the configuration in use is where systems have it.
set(BLITZDB_CONFIG_DIR "/etc/blitzdb" CACHE PATH "Where the installed units look for the configuration")
set(BLITZDB_UNIT_DIR "lib/systemd/system" CACHE STRING "Where units are installed, below the prefix or absolute")
foreach(name IN ITEMS blitzdb-server.service blitzdb@.service)
    blitzdb_install_configured(systemd/${name}.in ${name} ${BLITZDB_UNIT_DIR} BLITZDB_CONFIG_DIR)
endforeach()
install(FILES systemd/blitzdb-server.socket DESTINATION ${BLITZDB_UNIT_DIR})
blitzdb_install_configured(systemd/blitzdb.tmpfiles.in blitzdb.conf lib/tmpfiles.d BLITZDB_CONFIG_DIR)
install(FILES man/blitzdb-server.1 man/blitzdb-benchmark.1 man/blitzdb-check.1 man/blitzdb-cli-transfer.1
              man/blitzdb-cli-history.1 man/blitzdb-crashtest.1
        DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
if(TARGET blitzdb-cli)
    install(FILES man/blitzdb-cli.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
endif()
if(TARGET blitzdb-top)
    install(FILES man/blitzdb-top.1 DESTINATION ${CMAKE_INSTALL_MANDIR}/man1)
endif()
install(FILES man/blitzdb.conf.5 DESTINATION ${CMAKE_INSTALL_MANDIR}/man5)
if(BLITZDB_HAS_GROUP) # blitzdb-server contains a part of libraft
    install(DIRECTORY licenses DESTINATION ${CMAKE_INSTALL_DOCDIR})
endif()
install(FILES blitzdb.conf DESTINATION ${CMAKE_INSTALL_DATADIR}/blitzdb)
install(FILES systemd/blitzdb.sysusers DESTINATION lib/sysusers.d RENAME blitzdb.conf)
install(FILES systemd/blitzdb.logrotate DESTINATION ${CMAKE_INSTALL_DATADIR}/blitzdb RENAME logrotate)
