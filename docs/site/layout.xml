<doxygenlayout version="1.0">
  <!-- The sidebar: the pages of the manual, in the order of INPUT in Doxyfile.in, and then the reference of the C API. -->
  <navindex>
    <tab type="mainpage" visible="yes" title="BlitzDB"/>
    <tab type="pages" visible="yes" title="Manual"/>
    <tab type="filelist" visible="yes" title="C API by header"/>
    <tab type="globals" visible="yes" title="C API by name"/>
    <tab type="structlist" visible="yes" title="Structures"/>
    <tab type="files" visible="no"/>
    <tab type="structs" visible="no"/>
    <tab type="examples" visible="no"/>
  </navindex>
</doxygenlayout>
